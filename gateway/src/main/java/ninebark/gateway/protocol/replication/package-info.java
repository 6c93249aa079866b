/**
 * The records with which one site sends versions to another. It must not know the store. Start with
 * {@link ninebark.gateway.protocol.replication.ReplicationRecord}.
 */
package ninebark.gateway.protocol.replication;
