/** Tests of replication and migration, and of what each way of copying an object preserves. */
package ninebark.deploy.copies;
