/**
 * The command {@code ninebark alerts}, which lists incidents, and adds, tests and removes the
 * receivers of messages. What is sent when is decided in {@link ninebark.deploy.alerts}.
 */
package ninebark.deploy.admin.alerts;
