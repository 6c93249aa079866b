/**
 * The command {@code ninebark bucket rewind}, which brings the objects of a versioned bucket back
 * to an earlier moment.
 *
 * <p>{@link RewindCommand} has no admin endpoint. It is an S3 client that calls the operation
 * {@code RestoreVersions} page by page, so the user's ordinary rights apply. No bytes are copied
 * and all versions stay, so a rewind can be undone by another.
 */
package ninebark.deploy.admin.rewind;
