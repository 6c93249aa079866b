package ninebark.gateway.s3.parameter;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.replication.ReplicationFormat;
import ninebark.gateway.protocol.replication.ReplicationRecord;
import ninebark.gateway.protocol.replication.ReplicationRecord.Body;
import ninebark.gateway.protocol.replication.ReplicationRecord.Version;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.EncryptionContext;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.AccountId;
import ninebark.metadata.Checksum;
import ninebark.metadata.ETag;
import ninebark.metadata.Header;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.storagenode.text.Texts;

/**
 * Validates and authorizes the records of another site. Every account can send records for its own
 * buckets, so they may contain only what requests of S3 could store.
 */
public record ReplicationCheck(Backend backend, S3Request request) {
  /** Characters of all metadata of an object. An origin may have sent 64 KiB of user metadata. */
  private static final int MAX_HEADER_CHARS = 96 << 10;

  private static final int MAX_GRANTEE_CHARS = 128;
  private static final Pattern PART_COUNT = Pattern.compile("-[0-9]{1,5}$");

  /**
   * The attributes with which this store keeps an object of another site.
   *
   * @param headers all that are stored with it
   */
  public record Accepted(
      String storageClass,
      AccountId owner,
      List<Header> headers,
      ObjectLock lock,
      ObjectEncryption encryption) {}

  /**
   * Returns true for a stored header that travels with its version. The other headers are
   * statements of the store, such as the name of the KMS key.
   */
  public static boolean isReplicated(Header header) {
    return ObjectMetadata.isMetadata(header.name())
        || header.name().equals(EncryptionContext.HEADER);
  }

  /** Checks the record of an object, and authorizes it like a PUT with the same attributes. */
  public Accepted accept(ReplicationRecord.OfObject sent) throws IOException {
    var version = sent.version();
    var sender = authorizeSender(version.name());
    validate(version);
    switch (sent) {
      case ReplicationRecord.Whole _ -> validateLength(version.body());
      case ReplicationRecord.Part(_, int number, var body) -> {
        validatePart(number, body.etag());
        validate(body);
        validateLength(body);
      }
      case ReplicationRecord.Assembly(_, var parts) -> {
        require(!parts.isEmpty() && parts.size() <= PartInfo.MAX_NUMBER, "number of parts");
        parts.forEach(part -> validatePart(part.number(), part.etag()));
      }
    }
    var storageClass =
        backend.storageClasses().byName().get(version.storageClass())
                instanceof StorageClasses.StorageClass.Available
            ? version.storageClass()
            : StorageClasses.STANDARD;
    var lock = lock(version.lock());
    var put = sender.withHeaders(attributes(version, storageClass, lock).and(sender.headers()));
    authorizePut(put, version, lock);
    authorizeReplacement(sender, version.name(), version.lastModified());
    var encryption =
        ObjectEncryption.ofReplicatedVersion(
            put, backend, version.kmsKey(), EncryptionContext.among(version.headers()));
    var headers = new ArrayList<>(version.headers());
    headers.add(new Header(ReplicationStatus.HEADER, ReplicationStatus.REPLICA));
    return new Accepted(
        storageClass, owner(version.owner()), encryption.in(headers), lock, encryption);
  }

  /** Checks a delete marker, and authorizes it like a deletion. */
  public void accept(ReplicationRecord.Marker marker) throws IOException {
    var sender = authorizeSender(marker.name());
    authorize(sender, S3Operation.DELETE_OBJECT);
    validate(marker.lastModified());
    requireVersioning();
    authorizeReplacement(sender, marker.name(), marker.lastModified());
  }

  private void authorizeReplacement(S3Request sender, VersionName name, Instant lastModified)
      throws IOException {
    ImportHeaders.authorizeReplacement(
        sender, backend, new ImportedVersion(name.id(), lastModified, true));
  }

  /** Checks the body of an annotation, and authorizes it. */
  public void accept(ReplicationRecord.Annotation annotation) throws IOException {
    authorize(
        authorizeSender(annotation.name()), S3Operation.PUT_OBJECT_ANNOTATION, annotation.name());
    validate(annotation.body());
  }

  /** Authorizes the removal of an annotation. */
  public void accept(ReplicationRecord.AnnotationRemoval removal) throws IOException {
    authorize(
        authorizeSender(removal.name()), S3Operation.DELETE_OBJECT_ANNOTATION, removal.name());
  }

  /** Repeats the check of a record that was accepted before. */
  public void acceptAgain(ReplicationRecord sent) throws IOException {
    switch (sent) {
      case ReplicationRecord.OfObject object -> {
        var _ = accept(object);
      }
      case ReplicationRecord.Marker marker -> accept(marker);
      case ReplicationRecord.Annotation annotation -> accept(annotation);
      case ReplicationRecord.AnnotationRemoval removal -> accept(removal);
    }
  }

  /** Authorizes a change of a version in spite of its governance retention. */
  public void authorizeBypass(VersionName name) throws IOException {
    var sender = authorizeSender(name);
    var access = access(sender, S3Operation.DELETE_OBJECT_ANNOTATION, Optional.of(name));
    var _ = backend.authorizer().authorize(sender, access.withAction(LockHeaders.BYPASS_ACTION));
  }

  /** Returns the request for the key of a version, without headers that describe objects. */
  private S3Request authorizeSender(VersionName name) throws IOException {
    var headers = Headers.builder();
    for (var tested : List.of("user-agent", "referer")) {
      request.headers().first(tested).ifPresent(value -> headers.add(tested, value));
    }
    var sender = request.forObject(name.key(), headers.build(), Payload.NONE);
    backend.authorizer().authorizeSender(sender, ImportHeaders.ACTION);
    // No request could name a version whose id has another form than the parser gives it.
    require(VersionId.parse(name.id().text()).equals(Optional.of(name.id())), "version id");
    if (!name.id().equals(VersionId.NULL)) {
      requireVersioning();
    }
    return sender;
  }

  private void requireVersioning() {
    if (request.bucket().versioning() == Versioning.OFF) {
      throw ImportHeaders.needsVersioning();
    }
  }

  private void authorize(S3Request sender, S3Operation operation) throws IOException {
    var _ = backend.authorizer().authorize(sender, access(sender, operation, Optional.empty()));
  }

  private void authorize(S3Request sender, S3Operation operation, VersionName name)
      throws IOException {
    var _ = backend.authorizer().authorize(sender, access(sender, operation, Optional.of(name)));
  }

  private static Access access(
      S3Request sender, S3Operation operation, Optional<VersionName> version) {
    return Access.as(
        operation,
        version.map(name -> name.id().text()),
        sender.bucket().name().value(),
        sender.key());
  }

  private void authorizePut(S3Request put, Version version, ObjectLock lock) throws IOException {
    var needed = new ArrayList<>(List.of(S3Operation.PUT_OBJECT));
    if (!version.tags().isEmpty()) {
      needed.add(S3Operation.PUT_OBJECT_TAGGING);
    }
    if (lock.retention().isPresent()) {
      needed.add(S3Operation.PUT_OBJECT_RETENTION);
    }
    if (lock.legalHold()) {
      needed.add(S3Operation.PUT_OBJECT_LEGAL_HOLD);
    }
    var access = access(put, S3Operation.PUT_OBJECT, Optional.empty());
    for (var operation : needed) {
      var _ = backend.authorizer().authorize(put, access.withAction(operation.action()));
    }
  }

  /** Returns the attributes of an object as the headers in which policies test them. */
  private Headers attributes(Version version, String storageClass, ObjectLock lock) {
    var headers = Headers.builder();
    if (!storageClass.equals(StorageClasses.STANDARD)) {
      headers.add("x-amz-storage-class", storageClass);
    }
    if (!version.tags().isEmpty()) {
      headers.add(ObjectTags.HEADER, ObjectTags.toHeader(version.tags()));
    }
    LockHeaders.addTo(headers, withoutEnded(lock));
    version.headers().stream()
        .filter(header -> header.name().equals(ObjectMetadata.REDIRECT))
        .forEach(header -> headers.add(header.name(), header.value()));
    return headers
        .build()
        .and(new AccessControlList(version.owner(), version.grants()).headers())
        .and(version.kmsKey().map(ObjectEncryption::withKmsKey).orElse(Headers.EMPTY));
  }

  private ObjectLock lock(ObjectLock sent) {
    if (request.bucket().lock().isEmpty() && !sent.equals(ObjectLock.NONE)) {
      throw LockHeaders.disabled();
    }
    return sent;
  }

  private ObjectLock withoutEnded(ObjectLock lock) {
    return new ObjectLock(
        lock.retention().filter(each -> each.until().isAfter(request.now())), lock.legalHold());
  }

  /** An account that this store does not have can own nothing. */
  private AccountId owner(AccountId sent) {
    boolean exists =
        sent.equals(new Principal.Anonymous().account())
            || backend
                .accounts()
                .named(sent.value())
                .filter(it -> it.id().equals(sent))
                .isPresent();
    return exists ? sent : request.bucket().owner();
  }

  private static void validate(Version version) {
    validate(version.lastModified());
    version.lock().retention().ifPresent(retention -> validate(retention.until()));
    validate(version.body());
    ObjectTags.validate(version.tags());
    require(version.grants().size() <= AccessControlList.MAX_GRANTS, "number of grants");
    for (var grant : version.grants()) {
      var grantee = grant.grantee();
      require(!grantee.isBlank() && grantee.length() <= MAX_GRANTEE_CHARS, "grantee");
    }
    int characters = 0;
    for (var header : version.headers()) {
      require(isReplicated(header), "name of metadata");
      if (header.name().equals(ObjectMetadata.REDIRECT)) {
        var _ =
            ObjectMetadata.redirect(Headers.builder().add(header.name(), header.value()).build());
      }
      characters += header.name().length() + header.value().length();
    }
    if (characters > MAX_HEADER_CHARS) {
      throw S3Error.METADATA_TOO_LARGE
          .with("Size", characters)
          .with("MaxSizeAllowed", MAX_HEADER_CHARS);
    }
  }

  private static void validate(Instant time) {
    require(HttpDates.isInRange(time), "time");
  }

  private static void validate(Body body) {
    var _ = ImportHeaders.etag(body.etag().value());
    require(body.length() >= 0, "length");
    require(
        body.checksums().stream().map(Checksum::algorithm).distinct().count()
            == body.checksums().size(),
        "list of checksums");
    for (var checksum : body.checksums()) {
      var value =
          checksum.kind() == Checksum.Kind.COMPOSITE
              ? PART_COUNT.matcher(checksum.value()).replaceFirst("")
              : checksum.value();
      Checksums.check(checksum.algorithm(), value, "record");
    }
  }

  private void validateLength(Body body) {
    var _ = backend.bodies().checkedLength(body.length());
  }

  private static void validatePart(int number, ETag etag) {
    require(number >= 1 && number <= PartInfo.MAX_NUMBER, "part number");
    require(Texts.isHex(etag.value(), 32), "ETag of a part");
  }

  private static void require(boolean isValid, String value) {
    if (!isValid) {
      throw ReplicationFormat.invalid("found an invalid " + value);
    }
  }
}
