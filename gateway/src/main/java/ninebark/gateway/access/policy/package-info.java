/**
 * AWS's policy language for buckets, identities and accounts: parsing and evaluation, without I/O.
 *
 * <p>{@link PolicyFormat} parses the JSON into an immutable {@link Policy}, and has {@link
 * ConditionCompiler} compile its conditions. An element that cannot be evaluated is refused when
 * the policy is stored, because ignoring it would grant or deny the wrong access. That includes
 * unknown operators and condition keys. A policy is then evaluated for a {@link Caller}, an action,
 * a resource and the {@link ConditionValues} of the request, which {@code gateway.s3.condition}
 * supplies. Tenants choose both the patterns and the texts to match, so the evaluation has a budget
 * of steps, and a statement that exceeds it counts as a deny.
 *
 * <p>{@link Permissions} combines the policies of one identity, and {@link MinioPolicy} translates
 * MinIO's dialect into this language. Start at {@link Policy}.
 */
package ninebark.gateway.access.policy;
