/**
 * Erasure codes and durability models: pure arithmetic, independent of disks, networks and objects.
 *
 * <p>Start at {@link ninebark.erasure.Scheme}, then {@link ninebark.erasure.Codec}; {@link
 * ninebark.erasure.Codecs} creates codecs.
 *
 * <p>{@code kernel} and {@code gf} do the arithmetic, {@code checksum} computes digests, and {@code
 * durability} calculates nines. Which code a store uses is chosen in {@code storagenode.planner}.
 */
package ninebark.erasure;
