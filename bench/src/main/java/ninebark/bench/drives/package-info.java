/**
 * Measures what requests and background work cost spinning drives, on a model of such drives. Knows
 * a store only by its endpoints. Start from {@link ninebark.bench.drives.BenchDrives}.
 */
package ninebark.bench.drives;
