/**
 * {@code ninebark node ok-to-stop} and {@code ninebark node maintenance}, with their endpoints.
 *
 * <p>This package only selects machines and words the results. {@code StopCheck} decides what may
 * be stopped, and {@link ninebark.metadata.Maintenance} keeps the marks.
 */
package ninebark.deploy.admin.maintenance;
