/**
 * Calculates the nines of a store, by applying the models of the module {@code erasure}.
 *
 * <p>{@link PlannedDurability} describes a store that does not exist yet. For a running store,
 * {@link LiveClaims} combines assumptions with the failures that it has measured, using {@link
 * DriveRisks} for what fails together and {@link Rebuilds} for how long a repair takes. These
 * calculations are pure. {@link DurabilityMonitor} repeats them in the server and warns when a
 * storage class misses its goal, and {@link GoalAdvice} finds the cheapest remedy.
 *
 * <p>The page of the lab ({@link LabPage}) repeats the models in JavaScript, so a change of a
 * formula belongs there too. Start at {@link LiveClaims}.
 */
package ninebark.deploy.durability;
