/**
 * The on-disk formats of the index: keys of rows, their values, and Raft log entries.
 *
 * <p>Every format is a class whose javadoc describes its bytes. {@code WorkBudget} limits the work
 * of one log entry or query. Apart from that, this package contains no decisions, and it does not
 * know RocksDB or Ratis.
 *
 * <p>Start at {@link ninebark.metadata.rows.Rows}, then {@link ninebark.metadata.rows.RowKeys}.
 */
package ninebark.metadata.rows;
