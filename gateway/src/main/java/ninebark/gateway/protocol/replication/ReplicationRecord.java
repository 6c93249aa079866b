package ninebark.gateway.protocol.replication;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.metadata.AccountId;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.ETag;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.Tag;
import ninebark.metadata.UploadId;

/** A version, or a piece of a version, that a source asks its target to store. */
public sealed interface ReplicationRecord {
  VersionName name();

  /** Returns the description of the bytes that belong to this record, if it has any. */
  default Optional<Body> bytes() {
    return switch (this) {
      case Whole(var version) -> Optional.of(version.body());
      case Part part -> Optional.of(part.body());
      case Annotation annotation -> Optional.of(annotation.body());
      case Assembly _, Marker _, AnnotationRemoval _ -> Optional.empty();
    };
  }

  /** Describes the bytes of an object, a part or an annotation. */
  record Body(ETag etag, long length, List<Checksum> checksums) {}

  /**
   * An object as the index of the source has it.
   *
   * @param headers system and user metadata, and the encryption context
   * @param kmsKey the name of its KMS key at the target
   */
  record Version(
      VersionName name,
      Instant lastModified,
      Body body,
      String storageClass,
      AccountId owner,
      List<Header> headers,
      Optional<String> kmsKey,
      List<Tag> tags,
      List<Grant> grants,
      ObjectLock lock) {
    /**
     * Returns the id of the upload that collects its parts at the target. It is always the same, so
     * an interrupted transfer resumes with the parts that have arrived.
     */
    public UploadId upload() {
      var text = "replica %s %s %s".formatted(name.id().text(), lastModified, body.etag().value());
      return new UploadId(Sha256.hex(text.getBytes(StandardCharsets.UTF_8)).substring(0, 32));
    }
  }

  /** The records that describe an object. */
  sealed interface OfObject extends ReplicationRecord {
    Version version();

    @Override
    default VersionName name() {
      return version().name();
    }
  }

  /** An object without parts. */
  record Whole(Version version) implements OfObject {}

  /**
   * An object with parts. The target stores it if it has all parts, and otherwise gets ready to
   * receive them.
   */
  record Assembly(Version version, List<Command.CompletedPart> parts) implements OfObject {}

  /** A part of an {@link Assembly} that was sent before. */
  record Part(Version version, int number, Body body) implements OfObject {}

  record Marker(VersionName name, Instant lastModified) implements ReplicationRecord {}

  /** An annotation of a version that the target has. */
  record Annotation(VersionName name, String annotation, Body body) implements ReplicationRecord {}

  record AnnotationRemoval(VersionName name, String annotation) implements ReplicationRecord {}
}
