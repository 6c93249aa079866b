/**
 * Keeps the clock of a process in step with the store's time, which the index decides. Start with
 * {@link ninebark.metadata.StoreTime} for the rules, and with {@link
 * ninebark.metadata.time.Timekeeper} for their inputs. This package does not know what is destroyed
 * by that time.
 */
package ninebark.metadata.time;
