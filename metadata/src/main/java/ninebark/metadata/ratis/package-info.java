/**
 * The corrections of Apache Ratis 3.3.0, which metadata/CONSENSUS.md lists. This package knows
 * nothing of commands, rows or partitions. Start with {@link
 * ninebark.metadata.ratis.CorrectedReplica}.
 */
package ninebark.metadata.ratis;
