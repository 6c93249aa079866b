/**
 * Execution of lifecycle rules, their preview and their progress. {@link
 * ninebark.metadata.lifecycle.LifecycleEvaluator} decides which action is due; the index checks
 * again that the action still applies.
 *
 * <p>Start at {@link ninebark.lifecycle.rules.LifecycleWorker}.
 *
 * <p>{@code LifecycleConfig} has the rates of actions and copies, and the interval of the worker.
 * {@code TransitionWorker} moves versions to another storage class and limits how many move at
 * once, and {@code AbandonedUploads} finds and aborts the multipart uploads that clients have left.
 */
package ninebark.lifecycle.rules;
