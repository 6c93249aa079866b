/**
 * HTTP listener for operators: health, metrics and admin endpoints. Must not know operations of S3.
 *
 * <p>{@link ninebark.gateway.services.admin.AdminAction} is the table of all rights.
 */
package ninebark.gateway.services.admin;
