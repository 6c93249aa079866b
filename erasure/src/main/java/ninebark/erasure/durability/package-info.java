/**
 * Durability models, which calculate the probability that data is lost within a year. The choice of
 * erasure codes, the nines in a store's status and the calculator all rest on them. The package
 * uses only the JDK, and knows nothing of a running store.
 *
 * <p>Start at {@link ninebark.erasure.durability.Claim}, which turns {@code Assumptions} into a
 * result that also lists its inputs and the causes that it does not count. The assumptions define a
 * {@code StripeProcess}, in which the shards of one stripe fail and are repaired at random, and
 * {@code Redundancy} says which losses the code survives. A {@code Model} solves that process,
 * either as a Markov chain or by an approximation. The claim then adds the causes that strike many
 * shards at once, such as the loss of an AZ, and {@code GroupLoss} extends the result from one
 * stripe to all that share its disks. {@code Waterfall} shows how many nines each cause costs.
 *
 * <p>Availability, the share of the time in which a read works, is a separate calculation that
 * starts at {@code RequestPath}.
 *
 * <p>Throughout the package, a year has 8,766 hours, and nines are {@code -log10} of the
 * probability of loss within a year, for one stripe unless stated otherwise.
 */
package ninebark.erasure.durability;
