/**
 * Completes {@code ninebark bench drives}, the benchmark that needs a server of its own. The module
 * {@code bench} has the measurements, but lies below this module, and so can neither start a server
 * nor calculate a plan. {@link BenchDrivesCommand} supplies both.
 */
package ninebark.deploy.admin.bench;
