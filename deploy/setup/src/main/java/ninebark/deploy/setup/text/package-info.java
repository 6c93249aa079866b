/**
 * The input and output that commands share at a terminal, such as a {@link Table} or a {@link
 * PastMoment}. The package knows no command.
 *
 * <p>{@link Terminal} asks questions, and takes the answer to be no if there is no terminal. It
 * also escapes control characters, because commands print names that the store's clients have
 * chosen.
 */
package ninebark.deploy.setup.text;
