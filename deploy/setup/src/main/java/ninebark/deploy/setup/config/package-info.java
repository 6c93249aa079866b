/**
 * The configuration of a process, which is read once into a tree of records. Each module owns the
 * record with its keys and defaults, and this package owns the file.
 *
 * <p>{@link NinebarkConfig} is the root of that tree. {@link ConfigFile} parses the YAML, and
 * {@link ConfigReader} derives the keys from the components of the records, so a new key needs no
 * parsing code. It refuses unknown keys, and reports all problems at once, each with its path. A
 * {@link Profile} changes the defaults for a container, the file overrides those, and variables and
 * options override the file. {@link AvailableMemory} fits the buffers into the memory that the
 * process really has.
 *
 * <p>Start at {@link NinebarkConfig}.
 */
package ninebark.deploy.setup.config;
