/**
 * The command {@code ninebark bucket watch}, which prints the changes in a bucket while they
 * happen. {@link WatchCommand} is an S3 client of the stream in {@code gateway.s3.watch}. It
 * remembers the position of the last line, optionally in a file, and continues from there after a
 * lost connection.
 */
package ninebark.deploy.admin.watch;
