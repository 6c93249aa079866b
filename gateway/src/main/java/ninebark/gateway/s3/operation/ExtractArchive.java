package ninebark.gateway.s3.operation;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.archive.Decompression;
import ninebark.gateway.protocol.archive.TarReader;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.HeaderText;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.protocol.request.UnsupportedHeaders;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.ContentReader;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.text.Texts;

/**
 * PUT /bucket/key of a tar archive whose files become objects: the upload of many small files that
 * AWS Snowball and MinIO's clients use. Each file is authorized and stored like a PUT of its own.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/snowball/latest/developer-guide/batching-small-files.html">
 *     Batching small files</a>
 */
record ExtractArchive(Backend backend) implements Operation {
  /** MinIO's options: a prefix for all keys, and no objects for directories. */
  private static final String OPTION = ObjectMetadata.META + "minio-snowball-";

  private static final String PREFIX = OPTION + "prefix";
  private static final String IGNORE_DIRECTORIES = OPTION + "ignore-dirs";

  /** PAX records that begin with this are headers of the file's PUT. MinIO has defined them. */
  private static final String HEADER_RECORD = "minio.metadata.";

  private static final Pattern HEADER_NAME = Pattern.compile("[a-z0-9_.-]+");

  /** Number of small files that the index commits together. */
  private static final int BATCH = 64;

  /** The largest archive that is kept in memory, which a full batch of small files fits into. */
  private static final int MAX_BUFFERED_BYTES = 2 << 20;

  /** Memory for these files, a small archive, and for decompression. */
  private static final int MEMORY_BYTES = 8 << 20;

  /** Returns the handler of PUT requests, which extracts those that ask for it with a header. */
  static Operation orPutObject(Backend backend) {
    return request ->
        isTrue(request.headers(), ObjectMetadata.EXTRACT)
            ? new ExtractArchive(backend).handle(request)
            : new PutObject(backend).handle(request);
  }

  private static boolean isTrue(Headers headers, String name) {
    return headers.first(name).map("true"::equalsIgnoreCase).orElse(false);
  }

  @Override
  public S3Response handle(S3Request request) throws IOException {
    backend.bodies().checkLoad(request.payload());
    checkHeaders(request.headers());
    // The reservation is for twice as many bytes.
    request.memory().reserveBody(MEMORY_BYTES / 2);
    var archive = receive(request);
    try (var bytes =
        new ContentReader.Source(
            ContentReader.open(backend, archive.content(), 0, archive.length()))) {
      extract(request, bytes);
    } finally {
      if (archive.content() instanceof Content.Striped(var extents)) {
        backend.stripes().erase(extents);
      }
    }
    var response = S3Response.etag(archive.digests().etag());
    response.add(Checksums.header(archive.checksum().algorithm()), archive.checksum().value());
    return S3Response.of(200, response.build());
  }

  /**
   * Receives the whole archive first, because its digests can be verified only at its end. Garbage
   * collection removes a large one if the gateway fails before the erasure.
   */
  private BodyWriter.Stored receive(S3Request request) throws IOException {
    var bodies = backend.bodies();
    var payload = request.payload();
    var digests = ClientDigests.of(request.headers(), payload);
    return payload.decodedLength().orElse(Long.MAX_VALUE) <= MAX_BUFFERED_BYTES
        ? bodies.bufferBody(payload, digests)
        : bodies.storeBody(
            payload,
            digests,
            bodies.ownerOfObject(request.bucket(), request.key()),
            backend.storageClass(request),
            body -> RecoveryRecord.NONE);
  }

  private static void checkHeaders(Headers headers) {
    for (int i = 0; i < headers.count(); i++) {
      var name = headers.name(i);
      boolean isUnknownOption =
          name.startsWith(OPTION) && !name.equals(PREFIX) && !name.equals(IGNORE_DIRECTORIES);
      if (isUnknownOption || name.startsWith("x-amz-object-lock-") || name.startsWith("if-")) {
        throw S3Error.headerNotImplemented(name);
      }
    }
  }

  private void extract(S3Request request, ByteSource archive) throws IOException {
    var prefix = request.headers().first(PREFIX).map(ExtractArchive::relative).orElse("");
    boolean withDirectories = !isTrue(request.headers(), IGNORE_DIRECTORIES);
    var tar = new TarReader(Decompression.of(archive, backend.limits().maxPutBytes()));
    var batch = new Batch();
    try {
      extract(request, tar, batch, prefix, withDirectories);
    } finally {
      // Files before a refused one are stored.
      commit(batch);
    }
  }

  private void extract(
      S3Request request, TarReader tar, Batch batch, String prefix, boolean withDirectories)
      throws IOException {
    for (var next = tar.next(); next.isPresent(); next = tar.next()) {
      var entry = next.get();
      var name = relative(entry.name());
      if (name.isEmpty() || (entry.isDirectory() && !withDirectories)) {
        continue;
      }
      if (entry.isDirectory() && !name.endsWith("/")) {
        name += "/";
      }
      var key = prefix.isEmpty() || prefix.endsWith("/") ? prefix + name : prefix + "/" + name;
      if (batch.isFull() || batch.keys.contains(key)) {
        commit(batch);
      }
      if (entry.length() <= Limits.INLINE_BYTES) {
        add(request, key, entry, tar.content(), batch);
      } else {
        commit(batch);
        put(request, key, entry, tar.content());
      }
    }
  }

  /** Returns a name as a relative path: without the slash or dot that some archivers add. */
  private static String relative(String name) {
    int start = 0;
    while (name.startsWith("/", start) || name.startsWith("./", start)) {
      start++;
    }
    return name.substring(start).equals(".") ? "" : name.substring(start);
  }

  /** Small files that are checked and only have to be committed. Threads: one. */
  private static final class Batch {
    private final Set<String> keys = new HashSet<>();
    private final List<Checked> uploads = new ArrayList<>();

    boolean isFull() {
      return keys.size() == BATCH;
    }

    void clear() {
      keys.clear();
      uploads.clear();
    }
  }

  private record Checked(S3Request file, Command.PutObject command) {}

  /** Commits small files, all of them in one write of the index. */
  private void commit(Batch batch) throws IOException {
    var files = List.copyOf(batch.uploads);
    batch.clear();
    if (files.isEmpty()) {
      return;
    }
    var replies = backend.index().submitAll(files.stream().map(Checked::command).toList());
    for (int i = 0; i < files.size(); i++) {
      var file = files.get(i).file();
      var reply = replies.get(i);
      check(
          file,
          () -> {
            var _ = PutObject.stored(file, reply);
          });
    }
  }

  /** A step of storing a file. */
  private interface Step {
    void run() throws IOException;
  }

  /** Runs a step, and adds the name of the file to its error. */
  private static void check(S3Request file, Step step) throws IOException {
    try {
      step.run();
    } catch (S3Exception refused) {
      throw refused.with("Key", file.key().value());
    }
  }

  /** Stores a large file. */
  private void put(S3Request request, String name, TarReader.Entry entry, ByteSource content)
      throws IOException {
    var file = file(request, name, entry, content);
    check(
        file,
        () -> {
          authorize(file);
          var _ = new PutObject(backend).handle(file);
        });
  }

  /** Adds a small file to those that are committed together. */
  private void add(
      S3Request request, String name, TarReader.Entry entry, ByteSource content, Batch batch)
      throws IOException {
    var file = file(request, name, entry, content);
    check(
        file,
        () -> {
          authorize(file);
          var put = new PutObject(backend);
          var upload = put.check(file);
          batch.uploads.add(new Checked(file, upload.command(put.store(upload))));
          batch.keys.add(name);
        });
  }

  /** Returns the request that stores a file. */
  private static S3Request file(
      S3Request request, String name, TarReader.Entry entry, ByteSource content) {
    try {
      if (name.getBytes(StandardCharsets.UTF_8).length > ObjectKey.MAX_BYTES) {
        throw S3Error.KEY_TOO_LONG.exception();
      }
      return request.forObject(
          new ObjectKey(name), headers(request, entry), Payload.verified(content, entry.length()));
    } catch (S3Exception refused) {
      throw refused.with("Key", name);
    }
  }

  private void authorize(S3Request file) throws IOException {
    var bucket = file.bucket().name().value();
    var _ =
        backend
            .authorizer()
            .authorize(
                file, Access.as(S3Operation.PUT_OBJECT, Optional.empty(), bucket, file.key()));
  }

  /** Returns the headers of the archive's request that apply to each file, and the file's own. */
  private static Headers headers(S3Request request, TarReader.Entry entry) {
    var headers = Headers.builder();
    for (var each : entry.attributes().entrySet()) {
      if (each.getKey().startsWith(HEADER_RECORD)) {
        var name = Texts.lowerCase(each.getKey().substring(HEADER_RECORD.length()));
        // An archive in an archive is stored as it is, so that nothing is extracted without end.
        // The right to send replicated versions is checked for whole requests only.
        if (name.equals(ObjectMetadata.EXTRACT)
            || name.equals(ReplicationHeader.NAME)
            || !HEADER_NAME.matcher(name).matches()) {
          throw S3Error.invalidArgument(
              "The archive has an invalid header.", name, each.getValue());
        }
        headers.add(name, HeaderText.toValue(name, each.getValue()));
      }
    }
    for (var name : List.of("x-amz-storage-class", "x-amz-tagging", "x-amz-acl")) {
      request.headers().first(name).ifPresent(value -> headers.add(name, value));
    }
    for (int i = 0; i < request.headers().count(); i++) {
      if (request.headers().name(i).startsWith(ObjectEncryption.ALGORITHM)) {
        headers.add(request.headers().name(i), request.headers().value(i));
      }
    }
    var built = headers.build();
    UnsupportedHeaders.refuse(S3Operation.PUT_OBJECT, built);
    return built;
  }
}
