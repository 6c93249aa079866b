/**
 * Reads the request parameters and writes the response headers that several operations share. The
 * package knows no single operation.
 *
 * <p>Each class covers one subject, such as {@link ObjectTags}, {@link LockHeaders} or {@link
 * ObjectEncryption}, so that an upload, a copy and a multipart upload accept the same values and
 * refuse them with the same errors. Some parameters need a right of their own, such as tags or a
 * {@link CopySource}, and their class then also asks for that right. {@link ReplicationCheck} holds
 * the records of another site to what requests of S3 could have stored.
 *
 * <p>The classes are largely independent, so start at the subject that you need. {@link
 * RequestedVersion} is a typical one.
 */
package ninebark.gateway.s3.parameter;
