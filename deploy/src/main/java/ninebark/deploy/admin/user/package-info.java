/**
 * Commands that give people and applications access to the store, and that find out why it fails.
 *
 * <p>They need no admin endpoints. {@link UserCommand} and {@link AccountCommand} are clients of
 * the gateway's IAM and Organizations APIs, and cover only the daily tasks, because the AWS CLI can
 * do the rest. {@link PolicyCommand} checks a policy offline, with the gateway's own parser. {@link
 * ProxyCommand} sends signed requests through a proxy, to find out what it changes and which of its
 * settings helps.
 */
package ninebark.deploy.admin.user;
