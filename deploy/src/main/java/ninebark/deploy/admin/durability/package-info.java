/**
 * {@code ninebark durability} and {@code ninebark durability availability}: apply the models of
 * {@code erasure} to assumptions of the command line and to the running cluster. The page of the
 * lab, assembled from this package's resources, repeats the models in JavaScript.
 *
 * <p>Start at {@link ninebark.deploy.admin.durability.DurabilityCommand}.
 *
 * <p>{@code LiveClaims} calculates the nines of a running store and has the assumed rate of lost
 * AZs, {@code Rebuilds} estimates the time of a rebuild, {@code DurabilityMonitor} warns when a
 * storage class misses its goal, and {@code GoalAdvice} finds the cheapest remedy.
 */
package ninebark.deploy.admin.durability;
