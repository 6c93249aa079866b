/**
 * Makes HTTP requests to servers outside the cluster, which are not trusted. It knows no protocol
 * above HTTP.
 *
 * <p>{@link WebClient} wraps the JDK's client. Before each request, an {@link AddressRule} checks
 * where the host name leads, so that a URL cannot be used to reach a cloud's metadata service or,
 * if a tenant has chosen it, the store's own network. Redirects are never followed, and {@link
 * LimitedBody} bounds the size and the time of the response. A client that cannot use {@link
 * WebClient}, such as that of a broker, must call the {@link AddressRule} itself.
 */
package ninebark.gateway.http.client;
