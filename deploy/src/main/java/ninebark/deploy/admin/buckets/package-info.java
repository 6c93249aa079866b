/** Patterns of bucket names, and the location of an object's data, for several commands. */
package ninebark.deploy.admin.buckets;
