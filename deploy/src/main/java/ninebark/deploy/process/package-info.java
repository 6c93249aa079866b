/**
 * Builds a running server from the parts of all modules, and keeps it running.
 *
 * <p>{@link ServerProcess} first opens the data folder and finds the roles of the process. With a
 * gateway, it builds a {@link Store} in four parts, from the lowest module up: {@link StoreData},
 * {@link StoreWorkers}, {@link StoreGateway} and {@link StoreAdmin}. A new worker or admin endpoint
 * is added to one of them. A {@link StoreBackend} hides from these parts whether the index and the
 * disks are those of a single server or of a cluster. A member without a gateway is a {@link
 * BackendProcess} instead. In both cases, {@link OpenResources} closes everything in reverse order,
 * also after a failed start.
 *
 * <p>{@link ServerLoop} builds the store again in the same process when it must, for example when
 * the first machine joins, or after a failed write of the index. The other classes look after the
 * process itself: they answer health checks ({@link Readiness}), write its log ({@link LogQueue}),
 * repair its {@link SecretFiles}, and end it if it hangs ({@link StallWatchdog}).
 *
 * <p>Start at {@link Store}.
 */
package ninebark.deploy.process;
