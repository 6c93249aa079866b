/**
 * Collects what support needs to see about a process, without secrets.
 *
 * <p>Start at {@link ninebark.deploy.admin.diagnose.DiagnoseEndpoints}.
 */
package ninebark.deploy.admin.diagnose;
