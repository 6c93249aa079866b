/**
 * The administration of a store, with a package for each subject: its command, the admin endpoints
 * that serve it, and the views that it prints.
 *
 * <p>Change here what an operator types or reads. The work behind a command is done in a lower
 * module, and the listener and its rights are in {@code gateway.services.admin}. Most packages are
 * named after their command, but {@code sizing} has {@code plan}, and {@code cluster} starts only
 * test clusters. The command {@code node} for real clusters is in {@code deploy.membership}.
 */
package ninebark.deploy.admin;
