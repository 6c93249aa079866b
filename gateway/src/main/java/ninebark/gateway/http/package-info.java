/**
 * An HTTP/1.1 server on Netty, which lets a service handle each request in plain blocking code. It
 * must not know S3 operations.
 *
 * <p>{@link HttpServer} accepts the sockets. For each, a {@link Connection} parses requests on an
 * event loop, and starts a virtual thread that calls the {@link HttpService} with an {@link
 * Exchange}. The bodies cross between the two threads in {@link IncomingBody} and {@link
 * OutgoingBody}, which provide back-pressure: the socket is read only as fast as the service
 * consumes, and the service writes only as fast as the client reads.
 *
 * <p>Clients are not trusted. Ambiguous requests are refused and the connection is closed, because
 * a proxy in front may have interpreted them differently. {@link ClientMemory} accounts for the
 * memory that each client occupies, and evicts the slowest connections when it runs short. {@link
 * RequestBudget} counts CPU time in a similar way, and makes costly requests take turns. What a
 * proxy says about the client counts only if it is among the {@link TrustedProxies}.
 *
 * <p>Start at {@link HttpService} and {@link Exchange} to use the server, and at {@link Connection}
 * to change it.
 */
package ninebark.gateway.http;
