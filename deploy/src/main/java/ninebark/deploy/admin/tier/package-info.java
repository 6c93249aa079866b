/**
 * The command {@code ninebark lifecycle tier}, which moves the data of a storage class to another
 * provider and back. {@link TierCommand} sends its requests to {@link TierEndpoints}, and the
 * server does the work in {@code lifecycle.tier}. A tier is a backup of one storage class, so the
 * command shares its options and the output of its checks with {@code deploy.admin.backup}.
 */
package ninebark.deploy.admin.tier;
