/**
 * Storage classes whose data lies at a provider. A tier is a backup of one class, into whose packs
 * the index points. Start with {@link ninebark.gateway.remote.tier.TierWorker}.
 */
package ninebark.gateway.remote.tier;
