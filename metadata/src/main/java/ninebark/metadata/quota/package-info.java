/** Measures the use of all quotas, for status and metrics. The state machine enforces them. */
package ninebark.metadata.quota;
