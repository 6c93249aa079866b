package ninebark.gateway.remote.copy;

import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.protocol.request.MigrationHeader;

/**
 * A bucket that is copied to another store.
 *
 * @param copy its name in the other store
 * @param hasVersions false if it never had versioning, which some stores do not know
 * @param migration the state of its migration, see {@link MigrationHeader}
 */
public record SourceBucket(String name, String copy, boolean hasVersions, String migration) {
  /** A bucket that has the same name in the new store. */
  public SourceBucket(String name, boolean hasVersions, String migration) {
    this(name, name, hasVersions, migration);
  }

  /** Returns true if the new store reads from it what has not been copied. */
  public boolean isReadThrough() {
    return migration.equals(MigrationHeader.READ_THROUGH);
  }

  /**
   * Returns the path and query of a version.
   *
   * @param parameter a further parameter, or nothing
   */
  public String target(ListedVersion version, String parameter) {
    return target(name, version, parameter);
  }

  /** Like {@link #target}, in the store that has the copy. */
  public String copyTarget(ListedVersion version, String parameter) {
    return target(copy, version, parameter);
  }

  /** Returns the path of a new version in the store that has the copy. */
  String copyPath(ListedVersion version) {
    return S3Client.path(copy, version.key());
  }

  private String target(String bucket, ListedVersion version, String parameter) {
    var id = hasVersions ? "versionId=" + PercentCoding.encode(version.id()) : "";
    var query = id.isEmpty() || parameter.isEmpty() ? id + parameter : id + "&" + parameter;
    return S3Client.path(bucket, version.key()) + (query.isEmpty() ? "" : "?" + query);
  }
}
