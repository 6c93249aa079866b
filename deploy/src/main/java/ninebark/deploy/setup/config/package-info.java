/**
 * The configuration file: a tree of records that is read once. Each module owns its record; this
 * package owns the file.
 *
 * <p>Start at {@link ninebark.deploy.setup.config.NinebarkConfig}.
 *
 * <p>The default of a key is in the record of its module, unless a {@code Profile} overrides it.
 * {@code AvailableMemory} fits the buffers into the memory of the process.
 */
package ninebark.deploy.setup.config;
