/**
 * The command {@code ninebark status}. It prints what a server has found, and sets the exit code by
 * it. The findings are made in {@link ninebark.deploy.status}.
 */
package ninebark.deploy.admin.status;
