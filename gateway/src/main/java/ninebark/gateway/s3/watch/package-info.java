/** Streams the changes of a bucket to clients that watch it. */
package ninebark.gateway.s3.watch;
