package ninebark.gateway.s3.targets;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.DocumentName;
import ninebark.metadata.DocumentUpdate;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.failure.Failures;

/**
 * The targets of each bucket. Replication rules can name only these, because the server sends
 * requests to them. Threads: safe.
 */
public final class ReplicationTargets {
  private static final DocumentName DOCUMENT = DocumentName.of("ninebark-replication-targets");
  private static final String ROOT = "Targets";

  private final Index index;
  private final SecretBox secrets;
  private final UnaryOperator<String> kmsKeyNames;
  private final Test test;
  private final ReplicationProgress progress;

  /** Tests a target before it is added. */
  public interface Test {
    /**
     * Sends requests to the target that change nothing.
     *
     * @throws IOException if objects cannot be replicated to it; the message says why
     */
    void require(Bucket bucket, ReplicationTarget target) throws IOException;
  }

  /**
   * @param secrets encrypts the access keys
   * @param kmsKeyNames returns the name of a KMS key in other stores
   */
  public ReplicationTargets(
      Index index,
      SecretBox secrets,
      UnaryOperator<String> kmsKeyNames,
      Test test,
      ReplicationProgress progress) {
    this.kmsKeyNames = kmsKeyNames;
    this.index = index;
    this.secrets = secrets;
    this.test = test;
    this.progress = progress;
  }

  /** Returns what this process has replicated. */
  public ReplicationProgress progress() {
    return progress;
  }

  /** Returns the name that a KMS key of this store has in other stores. */
  public String kmsKeyName(String arn) {
    return kmsKeyNames.apply(arn);
  }

  /** Returns the targets of a bucket. */
  public List<ReplicationTarget> of(BucketId bucket) throws IOException {
    return parse(index.query(new Query.ReadDocument(bucket, DOCUMENT)));
  }

  private List<ReplicationTarget> parse(Optional<String> text) throws IOException {
    var targets = new ArrayList<ReplicationTarget>();
    if (text.isPresent()) {
      var root = XmlReader.read(text.get().getBytes(StandardCharsets.UTF_8)).expect(ROOT);
      for (var element : root.all("Target")) {
        var secret =
            secrets
                .open(SecretBox.Purpose.ORIGIN_KEY, element.required("SealedSecret"))
                .orElseThrow(
                    () -> new IOException("the access key of a replication target is damaged"));
        targets.add(
            new ReplicationTarget(
                URI.create(element.required("Endpoint")),
                element.required("Bucket"),
                element.required("AccessKeyId"),
                secret,
                new Bandwidth(
                    Long.parseLong(element.required("BytesPerSecond")),
                    Integer.parseInt(element.required("FromHour")),
                    Integer.parseInt(element.required("ToHour"))),
                element.required("TakesAll").equals("true")));
      }
    }
    return targets;
  }

  /** Returns the target with this ARN, if the bucket has it. */
  public Optional<ReplicationTarget> find(BucketId bucket, String arn) throws IOException {
    return of(bucket).stream().filter(target -> target.arn().equals(arn)).findFirst();
  }

  /**
   * Adds a target, or replaces the one of the same address.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code InvalidRequest} if nothing can be copied
   *     to it
   */
  public void add(Bucket bucket, ReplicationTarget target) throws IOException {

    try {
      test.require(bucket, target);
    } catch (IOException useless) {
      throw S3Error.INVALID_REQUEST.because(
          "Objects cannot be copied to %s: %s".formatted(target.arn(), Failures.describe(useless)));
    }
    addUntested(bucket, target);
  }

  /** Adds a target that need not work, because no rule is to name it. */
  public void addUntested(Bucket bucket, ReplicationTarget target) throws IOException {
    update(
        bucket,
        stored -> {
          var targets = parse(stored);
          targets.removeIf(other -> other.arn().equals(target.arn()));
          targets.add(target);
          return format(targets);
        });
  }

  /** Lets each target in a place take only its own bucket, and so no users and no new buckets. */
  public void limitToOwnBuckets(String place) throws IOException {
    UnaryOperator<ReplicationTarget> limit =
        target -> target.place().equals(place) ? target.forOwnBucket() : target;
    for (var bucket : AllBuckets.withDocument(index, DOCUMENT)) {
      if (of(bucket.id()).stream().anyMatch(target -> !limit.apply(target).equals(target))) {
        boolean _ =
            DocumentUpdate.apply(
                index,
                bucket,
                DOCUMENT,
                stored -> format(parse(stored).stream().map(limit).toList()));
      }
    }
  }

  /** Removes a target that no rule names. */
  public void remove(Bucket bucket, String arn) throws IOException {
    update(
        bucket,
        stored -> {
          requireUnused(bucket, arn);
          return format(
              parse(stored).stream().filter(target -> !target.arn().equals(arn)).toList());
        });
  }

  private void update(Bucket bucket, DocumentUpdate update) throws IOException {
    if (!DocumentUpdate.apply(index, bucket, DOCUMENT, update)) {
      throw S3Error.NO_SUCH_BUCKET.exception();
    }
  }

  private void requireUnused(Bucket bucket, String arn) throws IOException {
    var rules = index.query(new Query.ReadDocument(bucket.id(), DocumentName.REPLICATION));
    if (rules.map(ReplicationDocument.KIND.parser()).stream()
        .flatMap(document -> document.rules().stream())
        .anyMatch(rule -> rule.destination().equals(arn))) {
      throw S3Error.INVALID_REQUEST.because(
          "A replication rule copies objects to this target. Please remove the rule first.");
    }
  }

  /** Encrypts the access keys of all targets under the newest version of the root key. */
  public void sealAgain() throws IOException {
    for (var bucket : AllBuckets.withDocument(index, DOCUMENT)) {
      boolean _ = DocumentUpdate.apply(index, bucket, DOCUMENT, stored -> format(parse(stored)));
    }
  }

  private Optional<String> format(List<ReplicationTarget> targets) {
    if (targets.isEmpty()) {
      return Optional.empty();
    }
    var xml = XmlWriter.plain(1024).open(ROOT);
    for (var target : targets) {
      xml.open("Target")
          .text("Endpoint", target.endpoint().toString())
          .text("Bucket", target.bucket())
          .text("AccessKeyId", target.accessKeyId())
          .text("SealedSecret", secrets.seal(SecretBox.Purpose.ORIGIN_KEY, target.secret()))
          .text("BytesPerSecond", target.bandwidth().bytesPerSecond())
          .text("FromHour", target.bandwidth().fromHour())
          .text("ToHour", target.bandwidth().toHour())
          .text("TakesAll", target.takesAll());

      xml.close("Target");
    }
    return Optional.of(new String(xml.close(ROOT).bytes(), StandardCharsets.UTF_8));
  }
}
