/**
 * Parses and formats quantities as people write them, so that the configuration, the command line
 * and messages agree. {@link ninebark.storagenode.units.ByteSize} reads sizes such as {@code 1.5
 * MiB}, {@code TimeSpan} reads durations such as {@code 15 min}, and {@code Amounts} formats
 * quantities for output.
 */
package ninebark.storagenode.units;
