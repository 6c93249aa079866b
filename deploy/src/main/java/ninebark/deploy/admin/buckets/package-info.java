/**
 * The option that selects buckets by patterns of their names ({@link BucketPatterns}), which the
 * commands {@code migrate} and {@code replicate} share.
 */
package ninebark.deploy.admin.buckets;
