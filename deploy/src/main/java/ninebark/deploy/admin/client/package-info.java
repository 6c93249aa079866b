/**
 * The clients of the admin listener and of the gateway, shared by all commands that talk to a
 * running server. {@code AdminClient} and {@code GatewayClient} have the timeouts, and {@code
 * LocalServers} finds the servers of this machine.
 */
package ninebark.deploy.admin.client;
