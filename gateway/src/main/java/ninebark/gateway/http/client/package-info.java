/**
 * The checks of connections to servers outside the cluster: their addresses, and the size and time
 * of their responses. It knows no protocol above HTTP.
 *
 * <p>Start at {@link ninebark.gateway.http.client.WebClient}.
 */
package ninebark.gateway.http.client;
