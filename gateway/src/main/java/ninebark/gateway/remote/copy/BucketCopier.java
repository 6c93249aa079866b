package ninebark.gateway.remote.copy;

import java.io.IOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.protocol.request.MigrationHeader;

/**
 * Copies and compares buckets without their objects. Threads: safe.
 *
 * @param publicPolicies what to do with policies that give everyone access, which the new store
 *     refuses by default
 */
public record BucketCopier(S3Client from, S3Client to, PublicPolicies publicPolicies) {
  /** Treatment of a policy that the public access block of the new bucket refuses. */
  public enum PublicPolicies {
    /** It is not copied. */
    OMIT,
    /** It is copied, and the bucket becomes public. */
    PUBLISH
  }

  /** Statuses of stores that have no such setting, or do not know it. */
  private static final Set<Integer> ABSENT = Set.of(404, 405, 501);

  /** The settings that are compared. Old stores have no public access block. */
  public static final Set<BucketSetting> OF_ALL_STORES =
      Collections.unmodifiableSet(
          EnumSet.complementOf(EnumSet.of(BucketSetting.PUBLIC_ACCESS_BLOCK)));

  private static final int NOT_FOUND = 404;
  private static final int FORBIDDEN = 403;

  /** The state of {@link #migration} for a bucket that the new store does not have. */
  public static final String MISSING = "missing";

  /**
   * Returns the state of a bucket's migration, as {@link MigrationHeader} names it; empty for a
   * bucket that was created for other reasons.
   */
  public static String migration(S3Client to, String bucket)
      throws IOException, InterruptedException {
    try {
      return to.send("HEAD", "/" + bucket, Headers.EMPTY, BodyHandlers.discarding())
          .header(MigrationHeader.NAME)
          .orElse("");
    } catch (S3Client.RequestRefusedException missing) {
      if (missing.status() == NOT_FOUND) {
        return MISSING;
      }
      throw missing;
    }
  }

  /** Returns true if the bucket in the old store has versions. */
  public boolean hasVersions(String bucket) throws IOException, InterruptedException {
    return hasVersions(from, bucket);
  }

  /** Returns true if a bucket has versioning, or had it. */
  public static boolean hasVersions(S3Client store, String bucket)
      throws IOException, InterruptedException {
    return !BucketSetting.VERSIONING
        .meaning(read(store, bucket, BucketSetting.VERSIONING))
        .isEmpty();
  }

  /** Returns true if a bucket exists, and has versioning that is not suspended. */
  public static boolean isVersioningEnabled(S3Client store, String bucket)
      throws IOException, InterruptedException {
    return BucketSetting.VERSIONING
        .meaning(read(store, bucket, BucketSetting.VERSIONING))
        .equals("Enabled");
  }

  public static void enableVersioning(S3Client store, String bucket)
      throws IOException, InterruptedException {
    var versioning =
        XmlWriter.document("VersioningConfiguration", 256)
            .text("Status", "Enabled")
            .close("VersioningConfiguration");
    var _ = store.send("PUT", "/" + bucket + "?versioning=", Headers.EMPTY, versioning.bytes());
  }

  /** Returns the command that copies what is still missing. */
  public static String again(S3Client from) {
    return "ninebark migrate --from " + from.endpoint();
  }

  /** Creates a bucket, in which only the migration changes objects until it is finished. */
  public void create(String bucket) throws IOException, InterruptedException {
    boolean hasLock = read(from, bucket, BucketSetting.OBJECT_LOCK).contains("<ObjectLockEnabled>");
    create(to, bucket, hasLock, VersionCopier.MIGRATION);
  }

  /**
   * Creates a bucket.
   *
   * @param hasLock true if its objects can be locked
   * @param more further headers of the request
   */
  public static void create(S3Client store, String bucket, boolean hasLock, Headers more)
      throws IOException, InterruptedException {
    var lock = Headers.builder();
    if (hasLock) {
      lock.add("x-amz-bucket-object-lock-enabled", "true");
    }
    var _ = store.send("PUT", "/" + bucket, more.and(lock.build()), BodyHandlers.discarding());
  }

  /**
   * Copies settings that the new store lacks. One that it has stays, because it may have been
   * changed there on purpose.
   *
   * @return what was not copied
   */
  public List<Omission> copy(String bucket, Collection<BucketSetting> settings)
      throws IOException, InterruptedException {
    return check(bucket, settings, true);
  }

  /** Returns the differences between the settings in both stores. */
  public List<Omission> compare(String bucket) throws IOException, InterruptedException {
    return check(bucket, OF_ALL_STORES, false);
  }

  private List<Omission> check(String bucket, Collection<BucketSetting> settings, boolean isCopying)
      throws IOException, InterruptedException {
    var omissions = new ArrayList<Omission>();
    for (var setting : settings) {
      try {
        check(new Place(bucket, setting), isCopying).ifPresent(omissions::add);
      } catch (S3Client.RequestRefusedException refused) {
        if (refused.status() != FORBIDDEN) {
          throw refused;
        }
        omissions.add(
            new Place(bucket, setting)
                .omission(refused.reason(), "use an access key that may read the setting"));
      }
    }
    return omissions;
  }

  /** A setting of a bucket. */
  private record Place(String bucket, BucketSetting setting) {
    Omission omission(String reason, String remedy) {
      return new Omission(setting.label() + " of bucket " + bucket, reason, remedy);
    }
  }

  private Optional<Omission> check(Place place, boolean isCopying)
      throws IOException, InterruptedException {
    var setting = place.setting();
    var document = read(from, place.bucket(), setting);
    if (setting == BucketSetting.LIFECYCLE && MinioLifecycle.isNeeded(document)) {
      var rules = MinioLifecycle.translate(document, hasVersions(place.bucket()));
      var omission = check(place, rules.document(), isCopying);
      return omission.isPresent() || rules.lost().isEmpty()
          ? omission
          : Optional.of(
              place.omission(
                  "%s: old versions stay when an object expires"
                      .formatted(String.join(", ", rules.lost())),
                  "to delete them too, add NoncurrentVersionExpiration with aws s3api"));
    }
    return check(place, document, isCopying);
  }

  private Optional<Omission> check(Place place, String document, boolean isCopying)
      throws IOException, InterruptedException {
    var setting = place.setting();
    var expected = setting.meaning(document);
    var present = read(to, place.bucket(), setting);
    var found = setting.meaning(present);
    if (found.equals(expected) || (isCopying && expected.isEmpty())) {
      return Optional.empty();
    }
    if (setting == BucketSetting.LIFECYCLE && !found.isEmpty()) {
      var lacking = RuleTransitions.classes(document);
      lacking.removeAll(RuleTransitions.classes(present));
      // An earlier run has left out these transitions, whose classes may exist now.
      if (found.equals(setting.meaning(RuleTransitions.without(document, lacking)))) {
        return isCopying ? write(place, document) : Optional.of(lacksClasses(place, lacking));
      }
    }
    if (found.isEmpty() || setting == BucketSetting.VERSIONING) {
      return isCopying
          ? write(place, setting.copied(document))
          : Optional.of(
              place.omission(
                  "the new store has none",
                  again(from)
                      + (setting == BucketSetting.POLICY
                          ? ", with --public if everyone may read the bucket"
                          : "")));
    }
    var removal =
        setting == BucketSetting.QUOTA
            ? "ninebark bucket quota remove " + place.bucket()
            : aws(setting.removal(), place.bucket());
    return Optional.of(
        expected.isEmpty()
            ? place.omission("only the new store has one", removal)
            : place.omission(
                "the new store has a different setting, which stays",
                "to replace it: " + removal + ", then " + again(from)));
  }

  private String aws(String command, String bucket) {
    return "aws s3api %s --bucket %s --endpoint-url %s".formatted(command, bucket, to.endpoint());
  }

  /** Returns the document of a setting; empty if the bucket does not have it. */
  public static String read(S3Client store, String bucket, BucketSetting setting)
      throws IOException, InterruptedException {
    if (setting == BucketSetting.QUOTA && !hasMinioApi(store)) {
      return "";
    }
    try {
      return new String(
          store.send("GET", setting.target(bucket, false), Headers.EMPTY, new byte[0]),
          StandardCharsets.UTF_8);
    } catch (S3Client.RequestRefusedException refused) {
      if (ABSENT.contains(refused.status())) {
        return setting.absent();
      }
      throw refused;
    }
  }

  /** Returns true if the store has MinIO's admin API. */
  public static boolean hasMinioApi(S3Client store) throws IOException, InterruptedException {
    try {
      // The header with the name of the server may be that of a proxy.
      var _ = store.send("GET", "/minio/health/live", Headers.EMPTY, BodyHandlers.discarding());
      return true;
    } catch (S3Client.RequestRefusedException unknown) {
      return false;
    }
  }

  private Optional<Omission> write(Place place, String document)
      throws IOException, InterruptedException {
    try {
      if (place.setting() == BucketSetting.LIFECYCLE) {
        return writeRules(place, document);
      }
      put(place, document);
      return Optional.empty();
    } catch (S3Client.RequestRefusedException refused) {
      if (publicPolicies == PublicPolicies.PUBLISH && isBlocked(refused)) {
        return publish(place, document);
      }
      return Optional.of(place.omission(refused.reason(), remedy(place, refused, document)));
    }
  }

  /** Lifts the public access block for a policy, and puts it back if that is still refused. */
  private Optional<Omission> publish(Place place, String policy)
      throws IOException, InterruptedException {
    var block = new Place(place.bucket(), BucketSetting.PUBLIC_ACCESS_BLOCK);
    var former = read(to, block.bucket(), block.setting());
    put(block, PublicAccessBlock.NONE.text());
    var omission = new BucketCopier(from, to, PublicPolicies.OMIT).write(place, policy);
    if (omission.isPresent()) {
      put(block, former);
    }
    return omission;
  }

  private void put(Place place, String document) throws IOException, InterruptedException {
    var _ =
        to.send(
            "PUT",
            place.setting().target(place.bucket(), true),
            Headers.EMPTY,
            document.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes lifecycle rules, without the transitions to classes that the new store refuses. */
  private Optional<Omission> writeRules(Place place, String document)
      throws IOException, InterruptedException {
    var lacking = new TreeSet<String>();
    for (var rules = document;
        !rules.isEmpty();
        rules = RuleTransitions.without(document, lacking)) {
      try {
        put(place, rules);
        break;
      } catch (S3Client.RequestRefusedException refused) {
        lacking.add(
            RuleTransitions.classes(rules).stream()
                .filter(refused.requestedClass()::equals)
                .findFirst()
                .orElseThrow(() -> refused));
      }
    }
    return lacking.isEmpty() ? Optional.empty() : Optional.of(lacksClasses(place, lacking));
  }

  private Omission lacksClasses(Place place, SortedSet<String> names) {
    return new Omission(
        "transitions of bucket " + place.bucket(),
        "they need the storage "
            + (names.size() == 1 ? "class " : "classes ")
            + String.join(", ", names),
        "create each, at a provider with 'mc ilm tier add TYPE ALIAS %1$s ...' or on disks with 'classes: {%1$s: {}}' in the configuration; then %2$s"
            .formatted(names.first(), again(from)));
  }

  private String remedy(Place place, S3Client.RequestRefusedException refused, String document)
      throws IOException {
    return switch (place.setting()) {
      case NOTIFICATION -> "applications must list the bucket to find new objects";
      case REPLICATION -> "copy the bucket regularly, for example with rclone sync";
      case LOGGING -> "use the audit log: deploy/docs/operations/AUDIT.md";
      case QUOTA ->
          "ninebark bucket quota set %s %s"
              .formatted(place.bucket(), BucketSetting.QUOTA.meaning(document));
      case VERSIONING,
          OBJECT_LOCK,
          TAGGING,
          ENCRYPTION,
          CORS,
          POLICY,
          PUBLIC_ACCESS_BLOCK,
          WEBSITE,
          LIFECYCLE ->
          isBlocked(refused)
              ? "if everyone may read it: " + again(from) + " --public"
              : "set one that this store accepts, with aws s3api";
    };
  }

  /** Returns true if a public access block has refused a policy, as that of a new bucket does. */
  private static boolean isBlocked(S3Client.RequestRefusedException refused) {
    return refused.blockedBy().equals("BlockPublicPolicy");
  }
}
