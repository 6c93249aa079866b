/**
 * Handlers of the S3 operations, in plain blocking code. Their requests are already authenticated
 * and authorized. An operation has a class of its own; GET, PUT and DELETE of one sub-resource
 * share a class. What several operations need is in {@code gateway.s3.parameter} and {@code
 * gateway.s3.backend}.
 *
 * <p>Start at {@link ninebark.gateway.s3.operation.PutObject}. A limit of one operation is in its
 * class, and the shared ones are in {@code Limits} in {@code gateway.s3.backend}.
 *
 * <p>To add an operation:
 *
 * <ol>
 *   <li>{@link ninebark.gateway.protocol.request.S3Operation}: a row that recognizes its requests
 *       and names its IAM action, if there is none yet;
 *   <li>a class in this package that implements {@link ninebark.gateway.s3.operation.Operation};
 *   <li>{@link ninebark.gateway.s3.operation.Operations}: its registration;
 *   <li>{@link ninebark.gateway.protocol.request.UnsupportedHeaders}: the headers that it supports;
 *   <li>a test in {@code gateway.conformance} with {@code @Covers}, and the coverage table in
 *       {@code deploy/docs/reference/S3.md}, which the command above the table generates.
 * </ol>
 *
 * <p>To add a bucket setting that is a document:
 *
 * <ol>
 *   <li>{@code S3Operation}: rows for its PUT, GET and DELETE, if there are none yet;
 *   <li>a class in {@code gateway.protocol.document} with the schema, the parser and a {@code
 *       KIND}, such as {@link ninebark.gateway.protocol.document.PublicAccessBlock};
 *   <li>{@code Operations}: a case for each of GET, PUT and DELETE, with {@code settings.get},
 *       {@code put} and {@code delete}. The index stores the document;
 *   <li>the code that applies the setting, which reads it with {@link
 *       ninebark.gateway.protocol.document.BucketDocuments#find};
 *   <li>a test with {@code @Covers}, as above.
 * </ol>
 */
package ninebark.gateway.s3.operation;
