/**
 * Connects a command to a running server.
 *
 * <p>A command includes {@link AdminOptions} to reach the admin listener through an {@link
 * AdminClient}, or {@link GatewayOptions} to use the S3 listener as any other client does. In both
 * cases, {@link ChosenServer} decides on the address and on the key that signs the requests.
 *
 * <p>On the server's own machine, a command needs no options. Each server publishes its addresses
 * and an access key in a private file of its data folder ({@link LocalServer}), and {@link
 * LocalServers} finds the processes that keep such a file open. So a killed server leaves nothing
 * behind that could mislead a command. Start at {@link AdminOptions}.
 */
package ninebark.deploy.admin.client;
