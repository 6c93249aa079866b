/**
 * The command {@code ninebark upgrade} and its admin endpoints.
 *
 * <p>When an upgrade may finish, and when it finishes by itself, is decided by {@code
 * FeatureLevelGate} in {@code metadata.raft.client}.
 */
package ninebark.deploy.admin.upgrade;
