/**
 * Tells the owner when the findings of {@code status} get worse, and when they are resolved.
 *
 * <p>One failed drive causes many findings, which change over time and differ between gateways, but
 * the owner should get few messages. {@link AlertRule} therefore says which findings belong
 * together and how long they must last, and {@link Incidents} turns them into incidents and
 * messages. {@link AlertDispatch} lets the gateways agree through the index on which of them sends
 * a message, and retries it. A gateway that has lost the index continues alone after a while,
 * because alerts matter most during such a failure.
 *
 * <p>These three have no clock, thread or I/O of their own. {@link Alerter} adds them, keeps the
 * state with {@link AlertStorage}, and delivers through {@link AlertSender}. It also sends a
 * heartbeat while all is well, so that an outside service can notice a store that has died. Start
 * at {@link Incidents}, and then read {@link Alerter}.
 */
package ninebark.deploy.alerts;
