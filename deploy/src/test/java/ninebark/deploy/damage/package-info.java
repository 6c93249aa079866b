/** Tests in which a server crashes, or finds and repairs damage on its disks. */
package ninebark.deploy.damage;
