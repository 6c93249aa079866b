/** Tests of the start and the configuration of a server. */
package ninebark.deploy.server;
