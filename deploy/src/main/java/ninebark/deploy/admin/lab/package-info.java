/**
 * The command {@code ninebark lab}, which starts a small store that students damage, to watch
 * detection and repair.
 *
 * <p>The server is an ordinary one, and has no means to damage itself. {@link LabStore} starts it
 * with one sample object and changes its files from outside, but only in a folder that the lab has
 * created. An {@link Observation} shows the drives and the shards of the sample at one moment.
 * Start at {@link LabCommand}.
 */
package ninebark.deploy.admin.lab;
