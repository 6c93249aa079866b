package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.s3.targets.ReplicatedSettings;
import ninebark.gateway.s3.targets.ReplicatedSettings.Merged;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.Query;

/**
 * Replicates changed settings of buckets to other sites. A document of the bucket says which ones
 * the target has, so each gateway knows it. Threads: safe.
 */
public record SettingsReplication(Index index) {
  private static final String DOCUMENT = "ninebark-copied-settings";
  private static final String ALL_SETTINGS = "settings";
  private static final int FORBIDDEN = 403;

  /**
   * The settings that the target has.
   *
   * @param epoch of the bucket when its settings were sent
   * @param changed time of the last change that was sent
   * @param refused reasons why settings stay different at the target, by their kinds
   */
  record Sent(long epoch, Instant changed, Map<String, String> refused) {
    private static final Sent NOTHING = new Sent(0, Instant.EPOCH, Map.of());
  }

  /**
   * Settings of a bucket that the target does not have.
   *
   * @param waiting number of those that will be replicated
   * @param refused reasons why others are not replicated
   */
  public record Missing(long waiting, Optional<String> refused) {}

  private static DocumentName document(String arn) {
    return new DocumentName(DOCUMENT, arn);
  }

  /** Forgets the settings of a bucket that is no longer replicated. */
  static void forget(Index index, Bucket bucket, ReplicationTarget target) throws IOException {
    var _ = index.submit(new Command.DeleteDocument(bucket.id(), document(target.arn())));
  }

  private static Optional<Sent> sent(Index index, Bucket bucket, String arn) throws IOException {
    return index
        .query(new Query.ReadDocument(bucket.id(), document(arn)))
        .map(text -> AdminJson.read(text, Sent.class));
  }

  /** Returns the settings that a target lacks; none for targets that get only objects. */
  public static Missing missing(Index index, Bucket bucket, String arn) throws IOException {
    var sent = sent(index, bucket, arn);
    if (sent.isEmpty()) {
      return new Missing(0, Optional.empty());
    }
    long waiting =
        sent.get().epoch == bucket.epoch()
            ? 0
            : ReplicatedSettings.times(index, bucket).byKind().values().stream()
                .filter(sent.get().changed::isBefore)
                .count();
    return new Missing(waiting, describe(sent.get().refused));
  }

  /**
   * Returns why a target refuses some settings. The result is also empty if it refuses all of them,
   * because an access key that may replicate only objects is a valid choice.
   */
  static Optional<String> partialRefusal(Index index, BucketPair pair) throws IOException {
    return sent(index, pair.bucket(), pair.target().arn())
        .map(Sent::refused)
        .filter(refused -> !refused.containsKey(ALL_SETTINGS))
        .flatMap(SettingsReplication::describe);
  }

  private static Optional<String> describe(Map<String, String> refused) {
    return refused.entrySet().stream()
        .map(each -> each.getKey() + ": " + each.getValue())
        .reduce((one, other) -> one + "; " + other);
  }

  /**
   * Sends the settings if some have changed since the last time, or were refused then: the target
   * may have what they need by now.
   */
  void copy(Bucket bucket, ReplicationTarget target, S3Client other)
      throws IOException, InterruptedException {
    var last = sent(index, bucket, target.arn()).orElse(Sent.NOTHING);
    if (last.epoch != bucket.epoch() || !last.refused.isEmpty()) {
      var _ = copy(bucket, target, other, last);
    }
  }

  /** Returns the settings that the target has changed later. If there are any, nothing changes. */
  List<String> sendUnlessLater(Bucket bucket, ReplicationTarget target, S3Client other)
      throws IOException, InterruptedException {
    return merge(ReplicatedSettings.of(index, bucket).allOrNothing(), target, other).later();
  }

  /** Sends all settings. */
  Merged copyAll(Bucket bucket, ReplicationTarget target, S3Client other)
      throws IOException, InterruptedException {
    return copy(bucket, target, other, Sent.NOTHING);
  }

  private Merged copy(Bucket bucket, ReplicationTarget target, S3Client other, Sent last)
      throws IOException, InterruptedException {
    var settings = ReplicatedSettings.of(index, bucket);
    var newest =
        settings.byKind().values().stream()
            .map(ReplicatedSettings.Setting::changed)
            .max(Instant::compareTo)
            .orElse(Instant.EPOCH);
    var merged = merge(settings, target, other);
    if (last.epoch != bucket.epoch() || !merged.refused().equals(last.refused)) {
      // Writing the document is the next change of the bucket.
      var text = AdminJson.write(new Sent(bucket.epoch() + 1, newest, merged.refused()));
      var _ = index.submit(new Command.PutDocument(bucket.id(), document(target.arn()), text));
    }
    return merged;
  }

  private static Merged merge(
      ReplicatedSettings.Settings settings, ReplicationTarget target, S3Client other)
      throws IOException, InterruptedException {
    try {
      var result =
          other.send(
              "PUT",
              MinioApi.MERGE_SETTINGS + target.bucket(),
              Headers.EMPTY,
              AdminJson.write(settings).getBytes(StandardCharsets.UTF_8));
      return AdminJson.read(new String(result, StandardCharsets.UTF_8), Merged.class);
    } catch (S3Client.RequestRefusedException refused) {
      if (refused.status() != FORBIDDEN) {
        throw refused;
      }
      // Objects can be replicated without the right to replicate settings.
      return new Merged(Map.of(ALL_SETTINGS, refused.reason()), List.of());
    }
  }
}
