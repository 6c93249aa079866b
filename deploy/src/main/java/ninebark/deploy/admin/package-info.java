/**
 * The administration of a store, with a package for each subject: its command, the admin endpoints
 * that serve it, and the views that it prints.
 */
package ninebark.deploy.admin;
