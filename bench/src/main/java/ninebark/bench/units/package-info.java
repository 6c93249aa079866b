/**
 * Reads sizes and durations, such as {@code 64KiB} and {@code 30s}, from the options of commands.
 * The commands of the module {@code deploy} use these converters too. {@link ObjectSizes} describes
 * the sizes of all objects in a load test, and derives each from the object's number, so that a
 * reader knows what length to expect.
 */
package ninebark.bench.units;
