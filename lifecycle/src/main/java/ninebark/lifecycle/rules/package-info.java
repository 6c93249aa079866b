/**
 * Executes S3's lifecycle rules: expires versions, aborts old multipart uploads, and moves versions
 * to other storage classes. Which action is due is decided by the pure {@code LifecycleEvaluator}
 * in {@code metadata.lifecycle}.
 *
 * <p>Start at {@link ninebark.lifecycle.rules.LifecycleWorker}, which examines each bucket with
 * rules once a day and after a change of its settings. The buckets take turns, so a large one does
 * not hold up the others. A {@code LifecyclePass} walks one bucket, and saves its cursor in the
 * index after each page. An expiration is a single command, whereas for a transition {@code
 * TransitionWorker} first writes and verifies a copy if the data must move. Each command describes
 * the version as it was evaluated, and the index refuses it if the version has changed since. So
 * the action is idempotent, and a retry or a second worker is safe.
 *
 * <p>{@code LifecyclePreview} evaluates the rules in the same way without changing anything. {@code
 * AbandonedUploads} needs no rule: it finds the multipart uploads that have stopped receiving
 * parts, and aborts them if the operator has asked for that.
 */
package ninebark.lifecycle.rules;
