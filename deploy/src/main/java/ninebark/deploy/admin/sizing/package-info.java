/**
 * The command {@code ninebark plan}, which describes an installation by its options, and has {@link
 * ninebark.deploy.sizing} calculate it. It needs no server.
 */
package ninebark.deploy.admin.sizing;
