/**
 * Exports the traces of requests to OpenTelemetry. No other package uses its libraries.
 *
 * <p>Start at {@link ninebark.deploy.setup.traces.TraceExport}.
 */
package ninebark.deploy.setup.traces;
