/**
 * The command {@code lifecycle tier} and its admin endpoints. A tier is a backup of one storage
 * class, so they share options and the output of checks with {@link ninebark.deploy.admin.backup}.
 */
package ninebark.deploy.admin.tier;
