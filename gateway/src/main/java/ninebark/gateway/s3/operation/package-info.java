/**
 * The handlers of the S3 operations, in plain blocking code. Their requests are already
 * authenticated and authorized. An operation has a class of its own, except that GET, PUT and
 * DELETE of one sub-resource share a class.
 *
 * <p>A typical handler first refuses all that it can before the body is sent. It then stores the
 * body, submits one command to the index, and turns each possible reply into a response or an
 * error. What several handlers need is in {@code gateway.s3.parameter} and {@code
 * gateway.s3.backend}. Start at {@link PutObject} and {@link GetObject}.
 *
 * <p>To add an operation:
 *
 * <ol>
 *   <li>Add a row to {@link ninebark.gateway.protocol.request.S3Operation} that recognizes its
 *       requests and names its IAM action, if there is none yet.
 *   <li>Implement {@link Operation} in this package, and register the class in {@link Operations}.
 *   <li>Declare the headers that it supports in {@link
 *       ninebark.gateway.protocol.request.UnsupportedHeaders}.
 *   <li>Write a test with {@code @Covers} in {@code gateway.conformance}, and regenerate the table
 *       in deploy/docs/reference/S3.md with the command above that table.
 * </ol>
 *
 * <p>To add a bucket setting that is a document:
 *
 * <ol>
 *   <li>Add rows for its PUT, GET and DELETE to {@code S3Operation}, if there are none yet.
 *   <li>Write a class in {@code gateway.protocol.document} with the schema, the parser and a {@code
 *       KIND}, such as {@link ninebark.gateway.protocol.document.PublicAccessBlock}.
 *   <li>Add three cases to {@link Operations}, with {@code settings.get}, {@code put} and {@code
 *       delete}, which keep the document in the index.
 *   <li>Read it with {@link ninebark.gateway.protocol.document.BucketDocuments#find} where the
 *       setting applies, and write a test as above.
 * </ol>
 */
package ninebark.gateway.s3.operation;
