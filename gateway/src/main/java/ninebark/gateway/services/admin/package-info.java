/**
 * HTTP listener for operators: health, metrics and admin endpoints. Must not know operations of S3.
 *
 * <p>{@link ninebark.gateway.services.admin.AdminAction} is the table of all rights. {@code
 * AdminEndpoint} limits the size of documents, and {@code UsedCommands} sets how long a signed
 * command is remembered against replay.
 */
package ninebark.gateway.services.admin;
