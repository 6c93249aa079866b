/**
 * Parses uploads by browser forms (POST Object), independently of sockets and the index.
 *
 * <p>Such a request has its key and its signature in the body, in front of the file. {@link
 * PostForm} therefore uses {@link MultipartReader} to read only up to the start of the file, so
 * that the request can be authorized before the file is streamed to the disks. What is signed is
 * not the request but a {@link PostPolicy}, which must allow the fields of the form. Start at
 * {@link PostForm}.
 */
package ninebark.gateway.protocol.form;
