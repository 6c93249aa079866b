/**
 * The HTTP listener for operators, which serves health checks, metrics and the endpoints behind the
 * command line. It must not know the operations of S3.
 *
 * <p>{@link AdminServer} answers health checks for everyone, and metrics for the holder of a token.
 * Everything else is an {@link AdminEndpoint} that a higher module registers, so the gateway need
 * not know disks, repair or backups. Each endpoint names the {@link AdminAction} that it requires.
 * {@link AdminAuthorizer} verifies the signature and that right, and {@link UsedCommands} prevents
 * the replay of a recorded command. A command that touches an account's bucket or key also checks
 * the right to it, through {@link AdminSender}.
 *
 * <p>Responses are records in {@link AdminJson}, which tolerates missing and unknown fields, so
 * that a command can talk to a server of another release. Start at {@link AdminEndpoint}.
 */
package ninebark.gateway.services.admin;
