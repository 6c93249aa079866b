package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.client.StreamedBody;
import ninebark.gateway.events.feed.ChangeRefusedException;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.replication.ReplicationFormat;
import ninebark.gateway.protocol.replication.ReplicationFormat.Records;
import ninebark.gateway.protocol.replication.ReplicationRecord;
import ninebark.gateway.protocol.replication.ReplicationRecord.Body;
import ninebark.gateway.protocol.replication.ReplicationRecord.Version;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.s3.backend.EncryptionContext;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.ObjectKeys;
import ninebark.gateway.s3.backend.StoredBytes;
import ninebark.gateway.s3.parameter.ReplicationCheck;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.AnnotationInfo;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.PartCursor;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.background.BandwidthLimit;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.failure.Failures;

/**
 * Reads versions from the index and the stripes of this store, and sends them to a target with
 * {@code StoreVersions}. Threads: safe.
 *
 * <p>A method throws {@link ChangeRefusedException} if only this version could not be sent, and
 * {@link S3Client.RequestRefusedException} for an error of the target.
 *
 * @param kmsKeyNames returns the name of a KMS key at the target
 * @param memory of all transfers to the place of the target, in KiB
 */
record VersionSender(
    Index index,
    Bucket bucket,
    StoredBytes stored,
    UnaryOperator<String> kmsKeyNames,
    ReplicationTarget target,
    S3Client client,
    FairSemaphore memory,
    BandwidthLimit throttle) {
  static final String KMS_KEY_MISSING = "KMS.NotFoundException";

  /**
   * More bytes are offered before they are sent. The target may have them, and it reads only a
   * short body to its end after a refusal.
   */
  private static final int MAX_UNOFFERED_BYTES = 512 << 10;

  /** Memory for the buffers of a connection. */
  private static final int CONNECTION_KIB = 128;

  private static final int PARALLEL_PARTS = 4;

  /** A record, and the place of its bytes. */
  record Outgoing(ReplicationRecord sent, StoredBytes stored, Optional<Content> content) {
    long length() {
      return sent.bytes().map(Body::length).orElse(0L);
    }

    void read(long offset, ByteBuffer into) throws IOException {
      if (into.hasRemaining()) {
        stored.read(content.orElseThrow(), offset, into);
      }
    }
  }

  /** The bytes of a version cannot be decrypted, so a retry soon is useless. */
  static final class MissingKeyException extends IOException {
    private static final long serialVersionUID = 1;

    MissingKeyException(String reason) {
      super(reason);
    }
  }

  /** Returns true if a version needs no request of its own. */
  static boolean isSmall(Query.StoredObject object) {
    return object.info().length() <= Limits.INLINE_BYTES
        && !(object.content() instanceof Content.Parts)
        && object.info().annotationCount() == 0
        && EncryptionHeaders.among(object.info().headers()).isEmpty();
  }

  /** Returns the record of a {@linkplain #isSmall small} version. */
  Outgoing small(Query.StoredObject object, String storageClass) {
    var whole = new ReplicationRecord.Whole(version(object.info(), storageClass, Optional.empty()));
    return new Outgoing(whole, stored, Optional.of(object.content()));
  }

  Outgoing marker(VersionName name, Instant lastModified) {
    return withoutBytes(new ReplicationRecord.Marker(name, lastModified));
  }

  private Outgoing withoutBytes(ReplicationRecord sent) {
    return new Outgoing(sent, stored, Optional.empty());
  }

  private static VersionName name(ObjectInfo info) {
    return new VersionName(info.key(), info.version());
  }

  private static Version version(ObjectInfo info, String storageClass, Optional<String> kmsKey) {
    return new Version(
        name(info),
        info.lastModified(),
        new Body(info.etag(), info.length(), info.checksums()),
        storageClass,
        info.owner(),
        info.headers().stream().filter(each -> ReplicationCheck.isReplicated(each)).toList(),
        kmsKey,
        info.tags(),
        info.grants(),
        info.lock());
  }

  /**
   * Sends a version with its parts and annotations.
   *
   * @throws MissingKeyException if it is encrypted with a key that this store cannot use
   */
  void send(Query.StoredObject object, String storageClass)
      throws IOException, InterruptedException {
    var info = object.info();
    var bytes = bytesOf(info);
    var kmsKey = EncryptionHeaders.kmsKey(info.headers()).map(kmsKeyNames);
    try {
      send(version(info, storageClass, kmsKey), bytes, object.content());
    } catch (S3Client.RequestRefusedException refused) {
      // If KMS keys are replicated, this key will arrive.
      if (target.takesAll() || !refused.code().equals(KMS_KEY_MISSING)) {
        throw refused;
      }
      send(version(info, storageClass, Optional.of(ObjectKeys.S3_ALIAS)), bytes, object.content());
    }
    sendAnnotations(info);
  }

  private StoredBytes bytesOf(ObjectInfo info) throws IOException {
    var kmsKey = EncryptionHeaders.kmsKey(info.headers());
    if (kmsKey.isPresent()) {
      try {
        return stored.withKmsKey(
            bucket.owner(), kmsKey.get(), EncryptionContext.among(info.headers()));
      } catch (S3Exception unusable) {
        throw new MissingKeyException("its KMS key cannot be used: " + unusable.message());
      }
    }
    if (!EncryptionHeaders.among(info.headers()).isEmpty()) {
      // The stored bytes also depend on the root key of this store, which never leaves it.
      throw new MissingKeyException("it is encrypted with a key that only its client has (SSE-C)");
    }
    return stored;
  }

  private void send(Version version, StoredBytes bytes, Content content)
      throws IOException, InterruptedException {
    if (!(content instanceof Content.Parts parts)) {
      send(new Outgoing(new ReplicationRecord.Whole(version), bytes, Optional.of(content)));
      return;
    }
    try {
      sendParts(version, bytes, parts);
    } catch (S3Client.RequestRefusedException refused) {
      // After a failure of the target, the next attempt resumes with the parts that have arrived.
      if (refused.status() / 100 == 4) {
        abort(version);
      }
      throw refused;
    } catch (ChangeRefusedException unsent) {
      abort(version);
      throw unsent;
    }
  }

  private void sendParts(Version version, StoredBytes bytes, Content.Parts content)
      throws IOException, InterruptedException {
    var parts = parts(content);
    var completed = parts.stream().map(it -> new Command.CompletedPart(it.number(), it.etag()));
    var assembly = withoutBytes(new ReplicationRecord.Assembly(version, completed.toList()));
    if (offer(assembly)) {
      return;
    }
    try (var threads = new ParallelKeys(PARALLEL_PARTS)) {
      for (var part : parts) {
        threads.start(() -> sendPart(version, bytes, content, part));
      }
      threads.finish();
    } catch (IOException failed) {
      throw failed.getCause() instanceof IOException ofPart ? ofPart : failed;
    }
    send(assembly);
  }

  private List<PartInfo> parts(Content.Parts content) throws IOException {
    var parts = new ArrayList<PartInfo>();
    var cursor = PartCursor.of(index, content);
    while (parts.size() < content.count()) {
      parts.add(cursor.next().orElseThrow(VersionSender::changed));
    }
    return parts;
  }

  private void sendPart(Version version, StoredBytes bytes, Content.Parts content, PartInfo part)
      throws IOException, InterruptedException {
    var found =
        index.query(new Query.ReadPart(content, part.number())).orElseThrow(VersionSender::changed);
    var body = new Body(part.etag(), part.length(), part.checksums());
    var sent = new ReplicationRecord.Part(version, part.number(), body);
    send(new Outgoing(sent, bytes, Optional.of(found.content())));
  }

  private static ChangeRefusedException changed() {
    return new ChangeRefusedException("it was moved or deleted while it was sent");
  }

  /** Frees the space of the parts that have arrived. */
  private void abort(Version version) throws InterruptedException {
    var path = S3Client.path(target.bucket(), version.name().key().value());
    try {
      var upload = path + "?uploadId=" + version.upload().value();
      var _ = client.send("DELETE", upload, ReplicationHeader.VALUE, BodyHandlers.discarding());
    } catch (IOException alreadyGone) {
      // The failure that led here is reported.
    }
  }

  /** Sends the annotations of a version that the target has, unless they are equal there. */
  void sendAnnotations(ObjectInfo info) throws IOException, InterruptedException {
    if (info.annotationCount() == 0) {
      return;
    }
    var version = new VersionSelector.Exactly(info.version());
    var all =
        new Query.ListAnnotations(
            bucket.id(), info.key(), version, "", "", AnnotationInfo.MAX_PER_VERSION);
    for (var each :
        index.query(all).hit().map(Query.AnnotationListing::annotations).orElse(List.of())) {
      sendAnnotation(info, each.name());
    }
  }

  /** Sends an annotation as it is now, or its removal. */
  void sendAnnotation(ObjectInfo info, String annotation) throws IOException, InterruptedException {
    var version = new VersionSelector.Exactly(info.version());
    var lookup =
        index.query(new Query.ReadAnnotation(bucket.id(), info.key(), version, annotation)).hit();
    if (lookup.isEmpty()) {
      return;
    }
    if (lookup.get().isEmpty()) {
      send(withoutBytes(new ReplicationRecord.AnnotationRemoval(name(info), annotation)));
      return;
    }
    var found = lookup.get().get();
    var body = new Body(found.info().etag(), found.info().length(), found.info().checksums());
    var sent = new ReplicationRecord.Annotation(name(info), annotation, body);
    send(new Outgoing(sent, stored, Optional.of(found.content())));
  }

  /** Sends one record with its bytes. */
  void send(Outgoing outgoing) throws IOException, InterruptedException {
    long length = outgoing.length();
    if (length > MAX_UNOFFERED_BYTES && offer(outgoing)) {
      return;
    }
    long kib = CONNECTION_KIB + (Math.min(length, RecordStream.WINDOW_BYTES) >> 10);
    memory.acquire(new ClientId(bucket.owner().value(), ""), kib);
    try {
      if (length <= Limits.INLINE_BYTES) {
        sendAll(List.of(outgoing));
      } else {
        stream(outgoing);
      }
    } finally {
      memory.release(kib);
    }
  }

  /** Sends a record without its bytes. Returns true if the target has it now. */
  private boolean offer(Outgoing outgoing) throws IOException, InterruptedException {
    var encoded = ReplicationFormat.encode(new Records(List.of(outgoing.sent()), false));
    return isStored(client.send("POST", path(), ReplicationFormat.headers(encoded), encoded), 1);
  }

  /** Sends small records in one request. The caller has reserved the memory. */
  void sendAll(List<Outgoing> all) throws IOException, InterruptedException {
    var encoded =
        ReplicationFormat.encode(new Records(all.stream().map(Outgoing::sent).toList(), true));
    var body =
        ByteBuffer.allocate(encoded.length + (int) all.stream().mapToLong(Outgoing::length).sum());
    body.put(encoded);
    for (var each : all) {
      try {
        each.read(0, body.limit(body.position() + (int) each.length()));
      } catch (IOException failure) {
        throw unreadable(failure);
      }
    }
    throttle.await(body.capacity());
    confirm(
        client.send("POST", path(), ReplicationFormat.headers(encoded), body.array()), all.size());
  }

  private void stream(Outgoing outgoing) throws IOException, InterruptedException {
    var encoded = ReplicationFormat.encode(new Records(List.of(outgoing.sent()), true));
    var readFailure = new AtomicReference<Optional<IOException>>(Optional.empty());
    byte[] response;
    try {
      response =
          client
              .send(
                  "POST",
                  path(),
                  ReplicationFormat.headers(encoded),
                  () ->
                      new StreamedBody(
                          () ->
                              new RecordStream(
                                  encoded,
                                  outgoing,
                                  throttle,
                                  failure -> readFailure.set(Optional.of(failure))),
                          encoded.length + outgoing.length()),
                  BodyHandlers.ofByteArray())
              .body();
    } catch (IOException failed) {
      throw readFailure.get().map(VersionSender::unreadable).orElse(failed);
    }
    confirm(response, 1);
  }

  private static IOException unreadable(IOException failure) {
    return failure instanceof InterruptedIOException
        ? failure
        : new ChangeRefusedException("its bytes cannot be read: " + Failures.describe(failure));
  }

  private String path() {
    return "/" + target.bucket() + "?store-versions=";
  }

  private void confirm(byte[] response, int count) throws IOException {
    if (!isStored(response, count)) {
      throw new ChangeRefusedException("its upload at the other site has ended or was changed");
    }
  }

  private boolean isStored(byte[] response, int count) throws IOException {
    var found = client.parse(path(), response).all(ReplicationFormat.STORED);
    if (found.size() != 1) {
      throw new IOException(client.endpoint().getAuthority() + ": does not confirm versions");
    }
    return found.getFirst().text().equals(Integer.toString(count));
  }
}
