/**
 * Reads and writes tar archives as streams. The package must not know the store.
 *
 * <p>When a client uploads an archive whose files shall become objects, {@link Decompression}
 * detects and removes its compression, and {@link TarReader} returns one entry after the other
 * while the body arrives. In the other direction, {@link TarFormat} provides the headers and the
 * padding with which the console sends a folder as one download. Start at {@link TarReader}.
 */
package ninebark.gateway.protocol.archive;
