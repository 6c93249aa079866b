/**
 * The command {@code ninebark bucket quota} and its admin endpoints.
 *
 * <p>Quotas are enforced in {@code metadata.state}, and rate limits by {@code RateLimiter} in
 * {@code gateway.access}.
 */
package ninebark.deploy.admin.quota;
