/**
 * The command {@code ninebark replicate}, which starts and stops the replication of buckets to a
 * second site, and shows what that site lacks. {@link ReplicateCommand} passes the address and the
 * key of the target to {@link ReplicateEndpoints}. From then on the server does the work, in {@code
 * gateway.remote.replication}.
 */
package ninebark.deploy.admin.replicate;
