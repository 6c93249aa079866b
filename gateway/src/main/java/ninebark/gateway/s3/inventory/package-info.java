/**
 * Writes the inventories of buckets, which are lists of their objects in CSV or Parquet.
 *
 * <p>{@link InventoryReport} pages through the index, writes a row with the chosen {@link Column}
 * values for each object into a {@link ListFile}, and stores each finished file in the target
 * bucket. The manifest that names the files is written last, so an interrupted inventory has none.
 * An inventory is no snapshot: an object that changes meanwhile is listed before or after its
 * change. {@code InventoryWorker} in {@code gateway} decides when one is due.
 */
package ninebark.gateway.s3.inventory;
