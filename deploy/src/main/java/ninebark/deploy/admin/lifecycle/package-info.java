/**
 * Shows operators what lifecycle rules and storage classes do to their data, and what that costs.
 *
 * <p>The gateway parses lifecycle rules and the module {@code lifecycle} applies them, but neither
 * knows the other, so {@link DocumentRules} passes the rules between them. {@link LifecycleCommand}
 * shows the progress of the rules and previews their effects, with prices from {@link
 * StorageCosts}. {@link ClassUsage} measures each storage class: exactly in a small store, and from
 * the ledger's totals in a large one. The commands for re-encoding and for abandoned uploads are
 * here too.
 *
 * <p>Start at {@link LifecycleCommand}.
 */
package ninebark.deploy.admin.lifecycle;
