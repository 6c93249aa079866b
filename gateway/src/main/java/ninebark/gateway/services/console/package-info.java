/**
 * The web console: a page that calls the same S3, IAM and admin APIs as other clients, with the
 * rights of the person who is logged in. Must not know any of these APIs: it signs requests and
 * passes them on.
 *
 * <p>Start at {@link ninebark.gateway.services.console.Console}. The page itself lies in the
 * resources of this package; its {@code README.md} says how to add one.
 *
 * <p>{@code ConsoleLogin} and {@code ProviderLogin} log a person in, and {@code Logins} decides
 * whose request it is.
 *
 * <p>{@code ConsoleSessions} in {@code gateway.access.identities} has the lifetime of a login.
 */
package ninebark.gateway.services.console;
