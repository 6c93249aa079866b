/**
 * The reports of the other sites that replicate to this store.
 *
 * <p>A source regularly reports up to which time its changes have arrived here, and the index keeps
 * the newest report of each source as an {@link Arrival}. So if the source is lost, this store can
 * still tell the operator what may be missing.
 */
package ninebark.gateway.services.sites;
