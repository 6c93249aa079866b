/** Recovery of a lost index: the nodes that are asked for it, and what the command prints. */
package ninebark.deploy.admin.recover;
