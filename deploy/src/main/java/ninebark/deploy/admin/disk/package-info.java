/** Adding, replacing, draining and removing disks: the admin endpoints and the commands. */
package ninebark.deploy.admin.disk;
