/** Adding, replacing, draining and removing disks: the admin pages and the commands. */
package ninebark.deploy.admin.disk;
