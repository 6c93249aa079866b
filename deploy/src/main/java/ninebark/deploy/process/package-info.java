/**
 * The processes of Ninebark: the object graph of each of them, and what a process needs beside it.
 *
 * <p>Start at {@link ninebark.deploy.process.Store}.
 *
 * <ul>
 *   <li>A store is built in four parts: {@code StoreData}, {@code StoreWorkers}, {@code
 *       StoreGateway} and {@code StoreAdmin}. A new worker or admin endpoint is added to one of
 *       them. A member without a gateway is a {@code BackendProcess}.
 *   <li>{@code ServerLoop} starts the store again inside its process, {@code StopSignal} sets the
 *       exit code, and {@code StartupText} is what a start prints.
 *   <li>{@code Readiness} answers load balancers and has their notice before a stop. {@code
 *       ReadProbe} and {@code WatchedIndex} have the times after which reads and the index count as
 *       stalled. {@code ServiceManager} reports to systemd.
 *   <li>{@code LogQueue} limits the log, and {@code JsonLines} and {@code BatchAppender} write it.
 *   <li>{@code SecretFiles} repairs the files with keys, and their shares on the drives.
 * </ul>
 */
package ninebark.deploy.process;
