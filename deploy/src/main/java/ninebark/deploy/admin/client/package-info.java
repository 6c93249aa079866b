/**
 * The clients of the admin listener and of the gateway, shared by all commands that talk to a
 * running server.
 */
package ninebark.deploy.admin.client;
