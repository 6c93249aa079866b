/**
 * The command {@code ninebark explain} and its endpoints. It shows where the shards of an object
 * lie and which failures would make it unreadable ({@code ObjectExplainer}), why an access or a
 * login is allowed or denied ({@code AccessEndpoints}), and which recent requests were slow or
 * refused ({@code RequestEndpoints}). Start at {@link
 * ninebark.deploy.admin.explain.ExplainCommand}. Which requests count as slow is decided by {@code
 * SlowRequests} in {@code gateway.record}.
 */
package ninebark.deploy.admin.explain;
