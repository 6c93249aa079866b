/**
 * The executable, and the commands that start or recover a server. {@link ninebark.deploy.Main}
 * lists all commands, and {@link ninebark.deploy.process.Store} builds a running server.
 *
 * <ul>
 *   <li>{@code admin} has the other commands with their admin endpoints. The warnings of {@code
 *       ninebark status} and their thresholds are in {@code Findings} and {@code NodeFindings} in
 *       {@code admin.status}.
 *   <li>{@code membership} decides how machines join and leave a cluster, and which of them vote in
 *       the index.
 *   <li>{@code process} builds, starts and stops the parts of a process, and formats its log.
 *   <li>{@code setup} reads the configuration, the secrets and MinIO's variables, and prepares the
 *       data folder and the disks.
 * </ul>
 *
 * <p>The mechanisms lie in the lower modules: requests and access rights in {@code gateway}, repair
 * in {@code scrubber}, the later life of data and its backups in {@code lifecycle}, the index in
 * {@code metadata}, disks, stripes and the choice of codes in {@code storagenode}, and the
 * arithmetic in {@code erasure}.
 */
package ninebark.deploy;
