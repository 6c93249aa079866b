/**
 * The stored formats of the index: the keys and values of its rows, the entries of the Raft log,
 * and the recovery records in shards. Each format is a class whose comment describes its bytes. The
 * package knows neither RocksDB nor Ratis.
 *
 * <p>Start at {@link ninebark.metadata.rows.Rows}, the view of a few sorted maps on which the state
 * machine works, and then read {@link ninebark.metadata.rows.RowKeys}, which is the schema of the
 * index. Keys are built so that their byte order is the order in which listings and workers need
 * the rows. Each value lies in a {@code RowEnvelope}, whose checksum also covers the key. Most
 * values are serialized records ({@code RecordRow}), but frequent ones such as {@code ObjectRow}
 * have hand-written formats.
 *
 * <p>{@code WorkBudget} limits the work of a log entry or a query. It lies here because the rows do
 * the counting as they are read and changed, so that no command can forget it.
 */
package ninebark.metadata.rows;
