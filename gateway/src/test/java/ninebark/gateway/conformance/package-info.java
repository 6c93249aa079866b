/**
 * Tests of the S3 protocol against a complete gateway in this JVM, one class per topic. Each class
 * starts a {@link ninebark.gateway.TestStore}. Use its SDK for valid requests and {@link
 * ninebark.gateway.conformance.SignedHttp} for others. {@link ninebark.gateway.conformance.Covers}
 * names the operations that a test covers. The gate runs all of them a second time, over HTTPS and
 * with a split index.
 */
package ninebark.gateway.conformance;
