/**
 * Measures what requests and background work cost on spinning drives, without needing such drives.
 *
 * <p>{@link ModelledDrives} mounts XFS on a FUSE model that delays and counts each access as a hard
 * disk would. {@link DriveRun} starts a real server on these drives, gives it one kind of work
 * after the other, and reports the {@link DriveWork} that each has caused. {@link Turnover} instead
 * ages a store by overwriting its objects, and compares the costs with the prediction of {@code
 * ninebark plan}.
 *
 * <p>The package knows a store only as a {@link DriveServer}, which the module {@code deploy}
 * implements, so it can also measure another build. Start at {@link BenchDrives}.
 */
package ninebark.bench.drives;
