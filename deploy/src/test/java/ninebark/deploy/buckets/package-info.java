/** Tests of the notifications, quotas and history of buckets. */
package ninebark.deploy.buckets;
