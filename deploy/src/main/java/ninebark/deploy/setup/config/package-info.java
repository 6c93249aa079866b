/**
 * The configuration file: a tree of records that is read once. Each module owns its record; this
 * package owns the file.
 *
 * <p>Start at {@link ninebark.deploy.setup.config.NinebarkConfig}.
 */
package ninebark.deploy.setup.config;
