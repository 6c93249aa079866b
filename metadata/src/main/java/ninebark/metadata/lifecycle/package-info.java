/**
 * The lifecycle configuration of a bucket as values, without its XML, and its evaluation for
 * versions and uploads. The gateway parses the document and reports expiration dates; the lifecycle
 * module executes the actions.
 *
 * <p>{@link ninebark.metadata.lifecycle.TieringEvaluator} evaluates the tiers of
 * INTELLIGENT_TIERING by access, with the thresholds of {@code TieringConfig}. {@code
 * TransitionSchedule} chooses among transitions, by the ranks of {@code ClassOrder}, and {@code
 * LifecycleEvaluator} has their minimum size.
 *
 * <p>Start at {@link ninebark.metadata.lifecycle.LifecycleEvaluator}.
 */
package ninebark.metadata.lifecycle;
