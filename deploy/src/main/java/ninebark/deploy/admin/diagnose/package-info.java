/**
 * Collects what support needs to see about a process, without secrets.
 *
 * <p>Start at {@link ninebark.deploy.admin.diagnose.DiagnoseEndpoints}. It limits the length of a
 * recording. {@code FlightRecording} has the interval of samples, {@code RecentLog} the amount of
 * log, and {@code Secrets} decides what is hidden.
 */
package ninebark.deploy.admin.diagnose;
