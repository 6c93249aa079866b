/**
 * The policy language of buckets, identities and accounts: parsing and evaluation. Pure. An element
 * that cannot be evaluated is refused when a policy is stored, because ignoring it would grant or
 * deny the wrong access.
 *
 * <p>Start at {@link ninebark.gateway.access.policy.Policy}. {@code ConditionCompiler} and {@code
 * Comparison} have the operators of conditions. The condition keys of S3 get their values in {@code
 * gateway.s3.condition}. {@code Policy} limits the size of a policy.
 */
package ninebark.gateway.access.policy;
