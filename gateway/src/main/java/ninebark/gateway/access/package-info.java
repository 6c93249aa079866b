/**
 * Decides who has sent a request, and whether that sender may do what the request asks.
 *
 * <p>The subpackages supply the facts. {@code sigv4} and {@code sigv2} verify a signature with a
 * key from {@code identities}, and the result is a sender as {@code principal} describes it. {@code
 * federation} verifies logins with an organisation's accounts instead, and {@code policy} evaluates
 * a single policy.
 *
 * <p>{@link Authorizer} combines the policies of the accounts, the identity and the bucket with the
 * ACLs into one decision. An explicit deny overrides everything, and access across accounts needs
 * the consent of both sides. It is a pure function, so its callers look up the bucket first. That
 * also lets {@link Requirements} explain a request that is known only in part, by running the same
 * decision with each possible answer to its conditions. Independently of rights, {@link
 * RateLimiter} refuses requests that exceed the {@link Rate} of their user, account or bucket at
 * this gateway.
 *
 * <p>Start at {@link Authorizer}.
 */
package ninebark.gateway.access;
