/**
 * Records where a request spends its time, for the log of slow requests and for exported traces.
 *
 * <p>Start at {@link ninebark.storagenode.trace.Trace}. The trace of a request is bound to the
 * threads that work for it, so any module can add a {@code Step} without being handed a parameter.
 * Outside a request, adding a step does nothing. A trace keeps the totals for each kind of step,
 * and only the longest single steps. The process supplies the {@code Tracer}, which selects the
 * traces that are exported.
 */
package ninebark.storagenode.trace;
