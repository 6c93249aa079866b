/**
 * The S3 gateway: authenticates and authorizes requests, implements the S3 protocol, and stores and
 * reads objects through the index and the stripes. Start at {@link
 * ninebark.gateway.protocol.request.S3Operation}, the table of all operations, and then at {@link
 * ninebark.gateway.RequestPipeline}, the order of checks that every request passes.
 *
 * <p>This package also maps failures of the index and the disks to S3's errors ({@code
 * ErrorMapping}), serves static websites ({@code Website}), keeps slow responses alive ({@code
 * SlowOperationResponse}), and delivers inventories and the access logs of buckets ({@code
 * InventoryWorker}, {@code LogDelivery}). Each of the other packages uses only those that follow
 * it:
 *
 * <ul>
 *   <li>{@code remote} replicates to a second site, and migrates from another store.
 *   <li>{@code services} has what is not S3: IAM, STS, KMS, MinIO's API, the admin listener and the
 *       console.
 *   <li>{@code s3} has the operations and their limits.
 *   <li>{@code events} delivers the changes of buckets, for example as notifications.
 *   <li>{@code record} writes the access log, the audit log and the metrics of requests.
 *   <li>{@code client} connects to other stores and to key services.
 *   <li>{@code access} has identities, signatures, logins, policies and rate limits.
 *   <li>{@code protocol} parses S3's requests and documents.
 *   <li>{@code http} has sockets, TLS, timeouts, proxies and the catalogue of errors.
 * </ul>
 *
 * <p>A request is refused as too much for several reasons: by {@code RateLimiter} in {@code
 * access}, for lack of memory or connections in {@code http}, or because the drives are overloaded,
 * which {@code Congestion} in {@code storagenode.stripe} decides. {@code Responses} sets
 * Retry-After.
 */
package ninebark.gateway;
