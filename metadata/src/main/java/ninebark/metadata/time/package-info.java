/**
 * Gives each process the store's time, by which data is expired and unlocked. A wall clock that
 * jumps ahead would destroy data early, so the index keeps a time that advances only about as fast
 * as monotonic clocks do. Read {@code StoreTime} in {@code metadata} first, because it has the
 * rules.
 *
 * <p>This package supplies their inputs. {@link ninebark.metadata.time.Timekeeper} reads the
 * store's time from the index, compares the wall clocks of the machines, and sets the {@code
 * ProcessClock}. That clock continues on the monotonic clock and stamps each log entry of the
 * process, from which the state machine derives the next time. Until the clock is set, it lets
 * nothing be destroyed.
 */
package ninebark.metadata.time;
