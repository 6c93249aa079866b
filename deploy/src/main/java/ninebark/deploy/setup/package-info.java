/**
 * Everything that a process reads before it starts: configuration, credentials, and the plan of its
 * disks. Knows no command.
 */
package ninebark.deploy.setup;
