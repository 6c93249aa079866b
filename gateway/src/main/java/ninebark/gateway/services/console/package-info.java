/**
 * The web console: a page that calls the same S3, IAM and admin APIs as other clients, with the
 * rights of the person who is logged in. The server side adds no rights of its own, so policies,
 * rate limits and logs apply as usual.
 *
 * <p>{@link ConsoleLogin} exchanges a key, a password or the result of a {@link ProviderLogin} for
 * a session of STS. The page sends that session in a header, and never in a cookie, because all
 * ports of a host share their cookies. {@link Logins} finds the session of a request, and {@link
 * Console} signs the request with it and passes it on. Even a {@link FolderDownload} consists of
 * ordinary S3 requests.
 *
 * <p>Start at {@link Console}. The page itself lies in the resources of this package, whose
 * README.md says how to extend it.
 */
package ninebark.gateway.services.console;
