/**
 * Durability models: the probability that a stripe is lost within a year, computed by six methods.
 *
 * <p>Start at {@link ninebark.erasure.durability.Claim}, which converts {@link
 * ninebark.erasure.durability.Assumptions} into a number with all its inputs. It uses the codes
 * ({@link ninebark.erasure.durability.Redundancy}), the random process of one stripe ({@link
 * ninebark.erasure.durability.StripeProcess}) and the methods ({@link
 * ninebark.erasure.durability.Model}).
 *
 * <p>Availability, the share of the time in which a read works, starts at {@link
 * ninebark.erasure.durability.RequestPath}.
 *
 * <p>Uses the JDK alone. Independent of data, disks, clusters and output formats.
 *
 * <p>A year has 8,766 hours. Nines are {@code -log10} of the probability of loss per stripe and
 * year.
 */
package ninebark.erasure.durability;
