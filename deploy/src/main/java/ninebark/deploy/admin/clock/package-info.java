/**
 * The command {@code ninebark node clock}, which compares the store's time with the clocks of its
 * machines.
 *
 * <p>Data expires and locks end by the store's own time, which never jumps ahead, so it lags after
 * a long downtime. {@link ClockCommand} shows that gap, and lets the operator close it by
 * confirming the date. The rules for wrong clocks are in {@code StoreTime} and {@code
 * metadata.time}.
 */
package ninebark.deploy.admin.clock;
