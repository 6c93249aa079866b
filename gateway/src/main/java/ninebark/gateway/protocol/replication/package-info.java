/**
 * The format in which one site sends versions to another. It must not know the store, and is shared
 * by the sender in {@code gateway.remote.replication} and the receiver in {@code
 * gateway.s3.operation}.
 *
 * <p>A {@link ReplicationRecord} describes a version, or a piece of one, as the index has it.
 * {@link ReplicationFormat} puts the records of a request at the beginning of its body, and their
 * bytes follow, so the receiver can check the records before it stores any data.
 */
package ninebark.gateway.protocol.replication;
