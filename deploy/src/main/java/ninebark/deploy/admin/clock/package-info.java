/**
 * The command {@code ninebark node clock} and its admin endpoints.
 *
 * <p>The rules for wrong clocks are in {@code StoreTime} and {@code metadata.time}.
 */
package ninebark.deploy.admin.clock;
