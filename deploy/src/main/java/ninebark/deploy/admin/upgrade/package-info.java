/**
 * The command {@code ninebark upgrade}, which shows and finishes an upgrade. Until an upgrade is
 * finished, new formats stay off, so that the previous release can return.
 *
 * <p>{@link UpgradeCommand} calls {@link UpgradeEndpoints} and prints the {@link UpgradeView}. When
 * an upgrade may finish, and when it finishes by itself, is decided by {@code FeatureLevelGate} and
 * {@code ClusterUpgrade} in {@code metadata.raft.client}.
 */
package ninebark.deploy.admin.upgrade;
