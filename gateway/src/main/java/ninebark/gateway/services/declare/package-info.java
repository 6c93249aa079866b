/**
 * Buckets, users and policies that the configuration declares and each start applies. This package
 * knows no requests. Start from {@link ninebark.gateway.services.declare.DeclareConfig}.
 */
package ninebark.gateway.services.declare;
