/**
 * The command {@code ninebark bucket quota}, which sets and shows quotas and rate limits through
 * {@link QuotaEndpoints}. Neither is enforced here. The index checks a quota at each commit, in
 * {@code metadata.state}, while each gateway applies the rate limits by itself, in {@code
 * RateLimiter}.
 */
package ninebark.deploy.admin.quota;
