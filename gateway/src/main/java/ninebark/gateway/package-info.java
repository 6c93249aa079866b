/**
 * The S3 gateway, which authenticates and authorizes requests, and stores and reads objects through
 * the index and the stripes.
 *
 * <p>{@link Gateway} is the running endpoint. It has {@link RequestParts} build the objects that
 * handle a request, and passes each request to {@link RequestPipeline}. The pipeline routes the
 * request, verifies its signature ({@link Authentication}), decides access ({@link
 * RequestAuthorizer}), runs the handler of its operation and sends the response. It is also the
 * only place where a failure becomes an S3 error. The pages of a {@link Website} pass the same
 * checks, and so do the access logs and inventories that the store itself writes into buckets
 * ({@link ServiceWrites}).
 *
 * <p>Start at {@link ninebark.gateway.protocol.request.S3Operation}, the table of all operations,
 * and then read {@link RequestPipeline}. This package assembles the others, each of which uses only
 * those that follow it in this list:
 *
 * <ul>
 *   <li>{@code remote} replicates to a second site, and migrates from another store.
 *   <li>{@code services} has what is not S3: IAM, STS, KMS, MinIO's API, the admin listener and the
 *       console.
 *   <li>{@code s3} has the handlers of the operations.
 *   <li>{@code events} delivers the changes of buckets, for example as notifications.
 *   <li>{@code record} writes the access log, the audit log and the metrics of requests.
 *   <li>{@code client} connects to other stores and to key services.
 *   <li>{@code access} has identities, signatures, logins, policies and rate limits.
 *   <li>{@code protocol} parses S3's requests and documents.
 *   <li>{@code http} has sockets, TLS and the catalogue of errors.
 * </ul>
 */
package ninebark.gateway;
