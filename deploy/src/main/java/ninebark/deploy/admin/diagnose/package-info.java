/**
 * Makes a support bundle, which has what somebody else needs to examine a problem, but no secrets.
 *
 * <p>{@link DiagnoseEndpoints} collects the status, the metrics, the threads, the {@link RecentLog}
 * and optionally a {@link FlightRecording} of the server, and {@link DiagnoseCommand} writes them
 * to a file. Secrets are kept out in two steps. {@link ShownSettings} shows only those texts of the
 * configuration that it lists, so a new setting is hidden by default. {@link Secrets} then removes
 * the known secrets from all texts, in case one has slipped through. Start at {@link
 * DiagnoseEndpoints}.
 */
package ninebark.deploy.admin.diagnose;
