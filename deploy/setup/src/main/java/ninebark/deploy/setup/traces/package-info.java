/**
 * Exports the traces of requests to OpenTelemetry. No other package uses its libraries, and they
 * are loaded only if a collector is configured.
 *
 * <p>The store notes the steps of a request in a trace of its own. {@link TraceExport} chooses a
 * sample of the requests, and those whose client traces them too, and {@link ExportedRequest} turns
 * their steps into spans when they end. Requests never wait for the collector, so traces are lost
 * while it is slow or down. Start at {@link TraceExport}.
 */
package ninebark.deploy.setup.traces;
