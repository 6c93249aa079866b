/**
 * The formats of the messages between index replicas and their clients: queries, their responses,
 * the outcomes of log entries, and invitations to hold a partition. Start at {@code
 * MessageEnvelope}, which gives each of them a magic number, a version and a checksum around a
 * serialized record.
 *
 * <p>These messages are never stored, unlike the log entries and rows of {@code metadata.rows}. The
 * package knows neither Raft nor connections.
 */
package ninebark.metadata.message;
