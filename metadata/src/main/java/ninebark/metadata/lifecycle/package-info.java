/**
 * Evaluates S3's lifecycle rules: given a version or an upload and a time, it says which action is
 * due. The evaluation lies here because two modules need the same answer. The gateway reports
 * expiration dates to clients, and {@code lifecycle.rules} executes the actions.
 *
 * <p>Start at {@link ninebark.metadata.lifecycle.LifecycleEvaluator}, which is pure. It takes the
 * {@code LifecycleRules} of a bucket, which the gateway has parsed from their XML, and returns a
 * {@code LifecycleDecision}. Deletion wins over a transition. Among several transitions, {@code
 * TransitionSchedule} lets a version move only forward, so that no rules can move it in circles.
 * {@code TieringEvaluator} makes the corresponding decision for INTELLIGENT_TIERING, from the
 * version's accesses instead of its age.
 */
package ninebark.metadata.lifecycle;
