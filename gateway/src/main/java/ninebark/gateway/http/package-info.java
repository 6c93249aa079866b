/**
 * HTTP/1.1 server on Netty: sockets, framing, back-pressure, timeouts, client memory. Event loops
 * move bytes; each request runs on its own virtual thread in plain blocking code. Must not know S3.
 *
 * <p>Ambiguous requests are refused and the connection is closed, because a proxy in front may have
 * interpreted them differently.
 *
 * <p>Start at {@link ninebark.gateway.http.HttpServer} and {@link
 * ninebark.gateway.http.HttpService}.
 *
 * <p>{@code HttpConfig} has the timeouts and the limit of connections, and {@code ClientMemory}
 * evicts slow clients when memory is short. {@code HttpServer} has the minimum transfer rate and
 * chooses the idle connections to close. {@code Connection} limits the size of headers, and {@code
 * RequestHead} their number. {@code ServerCertificates} provides the certificates for HTTPS, and
 * {@code TrustedProxies} finds the address of a client behind a proxy.
 */
package ninebark.gateway.http;
