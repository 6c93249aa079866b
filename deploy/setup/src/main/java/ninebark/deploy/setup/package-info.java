/**
 * Everything that a process reads and prepares before it starts. This is the lowest module inside
 * {@code deploy}, and knows no command.
 *
 * <p>{@code config} reads the configuration, and {@code minio} translates MinIO's variables and
 * arguments into it. {@code credentials} provides the secrets, and {@code plan} prepares the data
 * folder, the disks and the cluster map. {@code traces} sets up the export of traces, and {@code
 * text} has the formatting that commands share.
 */
package ninebark.deploy.setup;
