/**
 * Streams the changes of a bucket to clients that watch it, as one long response with a line for
 * each change.
 *
 * <p>{@link ChangeWatches} reads the same feeds as notifications do, but the client keeps its own
 * position, and sends it when it reconnects. So it can continue at any gateway, and is told if the
 * feed no longer has some changes. Its rights are checked again while the response lasts.
 */
package ninebark.gateway.s3.watch;
