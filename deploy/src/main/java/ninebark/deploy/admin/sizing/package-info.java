/**
 * The command {@code plan}, which calculates an installation before its drives are bought. It needs
 * no server. Start with {@link ninebark.deploy.admin.sizing.Plan}.
 *
 * <p>{@code Plan} has the assumed sizes of the index and of memory, {@code WorkCosts} the costs of
 * each kind of work, and {@code Network} the usable share of a link. {@code Space} has the advised
 * fill, and {@code PlanText} the advised load.
 */
package ninebark.deploy.admin.sizing;
