/**
 * Alerts: tells the owner when the findings of {@code status} get worse, and when they are
 * resolved.
 *
 * <p>{@link ninebark.deploy.admin.alerts.AlertRule} says which findings belong together, and how
 * long they must last. {@link ninebark.deploy.admin.alerts.Incidents} decides on the messages, and
 * {@link ninebark.deploy.admin.alerts.AlertDispatch} on the gateway that sends them and on retries.
 * These have no clock, thread or I/O, which {@link ninebark.deploy.admin.alerts.Alerter} adds.
 */
package ninebark.deploy.admin.alerts;
