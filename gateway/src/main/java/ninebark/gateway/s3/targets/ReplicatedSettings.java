package ninebark.gateway.s3.targets;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.document.DefaultStorageClass;
import ninebark.gateway.protocol.document.LifecycleDocument;
import ninebark.gateway.protocol.document.LoggingDocument;
import ninebark.gateway.protocol.document.NotificationDocument;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.LockSettings;
import ninebark.metadata.LockSettings.DefaultRetention;
import ninebark.metadata.LockSettings.Period;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.Retention;
import ninebark.metadata.SettingTimes;

/**
 * Replicates the settings of buckets between two sites. Of each setting, the last writer wins, so
 * both sites end with the same ones. Threads: safe.
 *
 * @param canBeDefaultClass tests the name of a storage class
 */
public record ReplicatedSettings(
    Index index, Destinations destinations, Predicate<String> canBeDefaultClass) {
  /** Settings that each site has for itself: they say what it sends elsewhere. */
  private static final Set<String> OWN =
      Set.of(
          DocumentName.REPLICATION.kind(),
          SettingTimes.REPLICATION_RULES,
          LoggingDocument.KIND.name().kind());

  private static final String NONE = "-";

  /** The valid texts of the settings that are no documents. */
  private static final Map<String, Pattern> FORMS =
      Map.of(
          SettingTimes.QUOTA,
          Pattern.compile("(-|\\d{1,18}) (-|\\d{1,18})"),
          SettingTimes.LOCK,
          Pattern.compile("-|(GOVERNANCE|COMPLIANCE) (days [1-9]\\d{0,4}|years [1-9]\\d{0,2})"));

  private static final Pattern KIND = Pattern.compile("[A-Za-z-]+");

  /**
   * A setting.
   *
   * @param changed time of its last change; {@link Instant#EPOCH} if there was none since the
   *     bucket was created
   * @param text empty if the bucket does not have it
   */
  public record Setting(Instant changed, Optional<String> text) {
    private static final Setting NONE = new Setting(Instant.EPOCH, Optional.empty());

    public Setting {
      if (!HttpDates.isInRange(changed)) {
        throw new IllegalArgumentException(
            "time of a setting: found " + changed + ", expected a year of four digits");
      }
    }
  }

  /**
   * The settings of a bucket.
   *
   * @param owner id of its account
   * @param isAllOrNothing true if none must be taken while the other bucket has later ones
   */
  public record Settings(String owner, Map<String, Setting> byKind, boolean isAllOrNothing) {
    public Settings allOrNothing() {
      return new Settings(owner, byKind, true);
    }
  }

  /**
   * Result of merging settings.
   *
   * @param refused reasons why settings stay different, by their kinds
   * @param later kinds of the settings that were changed later here
   */
  public record Merged(Map<String, String> refused, List<String> later) {}

  /** Returns the settings of a bucket. */
  public static Settings of(Index index, Bucket bucket) throws IOException {
    var times = times(index, bucket);
    var kinds = new HashSet<>(times.byKind().keySet());
    kinds.add(SettingTimes.QUOTA);
    bucket.lock().ifPresent(_ -> kinds.add(SettingTimes.LOCK));
    for (var name : bucket.documents()) {
      SettingTimes.kindOf(name).ifPresent(kinds::add);
    }
    kinds.removeAll(OWN);
    var settings = new TreeMap<String, Setting>();
    for (var kind : kinds) {
      settings.put(kind, new Setting(times.of(kind), text(index, bucket, kind)));
    }
    return new Settings(bucket.owner().value(), settings, false);
  }

  /** Returns when the settings of a bucket were changed, without those that are not exchanged. */
  public static SettingTimes times(Index index, Bucket bucket) throws IOException {
    var times =
        new TreeMap<>(
            SettingTimes.parse(
                    index.query(new Query.ReadDocument(bucket.id(), SettingTimes.DOCUMENT)))
                .byKind());
    times.keySet().removeAll(OWN);
    return new SettingTimes(times);
  }

  private static Optional<String> text(Index index, Bucket bucket, String kind) throws IOException {
    return switch (kind) {
      case SettingTimes.QUOTA ->
          Optional.of(limit(bucket.quota().bytes()) + " " + limit(bucket.quota().objects()));
      case SettingTimes.LOCK -> bucket.lock().map(ReplicatedSettings::text);
      default -> index.query(new Query.ReadDocument(bucket.id(), DocumentName.of(kind)));
    };
  }

  private static String limit(Optional<Long> limit) {
    return limit.map(Object::toString).orElse(NONE);
  }

  private static Quota quota(String text) {
    var limits = text.split(" ", 2);
    return new Quota(limit(limits[0]), limit(limits[1]));
  }

  private static Optional<Long> limit(String text) {
    return Optional.of(text).filter(Predicate.not(NONE::equals)).map(Long::valueOf);
  }

  private static String text(LockSettings lock) {
    return lock.defaultRetention()
        .map(retention ->
            retention.mode()
                + switch (retention.period()) {
                  case Period.Days(int count) -> " days " + count;
                  case Period.Years(int count) -> " years " + count;
                })
        .orElse(NONE);
  }

  private static LockSettings lock(String text) {
    if (text.equals(NONE)) {
      return new LockSettings(Optional.empty());
    }
    var parts = text.split(" ", 3);
    int count = Integer.parseInt(parts[2]);
    return new LockSettings(
        Optional.of(
            new DefaultRetention(
                Retention.Mode.valueOf(parts[0]),
                parts[1].equals("days") ? new Period.Days(count) : new Period.Years(count))));
  }

  /**
   * Merges the settings of a bucket at the source into those of this site. It is idempotent. A
   * bucket whose settings were never changed first takes all of them, also those that the other
   * bucket got when it was created.
   */
  public Merged merge(Bucket bucket, Settings others) throws IOException {
    if (!bucket.owner().isNamed(others.owner())) {
      // Its policy would give one account the objects of another.
      return new Merged(
          Map.of("settings", "the bucket belongs to another account at the other site"), List.of());
    }
    var own = of(index, bucket).byKind();
    boolean isNew =
        !bucket.documents().contains(DocumentName.SHARED)
            && own.values().stream().allMatch(each -> each.changed().equals(Instant.EPOCH));
    var refused = new TreeMap<String, String>();
    var later = new ArrayList<String>();
    var changes = new ArrayList<Command<Reply.ChangeBucket>>();
    if (!bucket.documents().contains(DocumentName.SHARED)) {
      changes.add(new Command.PutDocument(bucket.id(), DocumentName.SHARED, ""));
    }
    var kinds = new TreeSet<>(own.keySet());
    kinds.addAll(others.byKind().keySet());
    kinds.removeAll(OWN);
    for (var kind : kinds) {
      var local = own.getOrDefault(kind, Setting.NONE);
      var remote = others.byKind().getOrDefault(kind, Setting.NONE);
      if (remote.text().equals(local.text())) {
        continue;
      }
      boolean isLater = remote.changed().isAfter(local.changed());
      boolean isOneWithoutLock =
          kind.equals(SettingTimes.LOCK) && (remote.text().isEmpty() || local.text().isEmpty());
      // Object Lock cannot be disabled, and locked versions need it.
      boolean isTaken = isOneWithoutLock ? remote.text().isPresent() : isLater || isNew;
      if (!isTaken) {
        later.add(kind);
      } else {
        var reason = refusal(bucket, kind, remote.text());
        reason.ifPresent(text -> refused.put(kind, text));
        if (reason.isEmpty()) {
          var changed = isLater ? remote.changed() : local.changed();
          changes.add(new Command.CopySetting(changed, change(bucket, kind, remote.text())));
        }
      }
    }
    if (!changes.isEmpty() && (later.isEmpty() || !others.isAllOrNothing())) {
      for (var reply : index.submitAll(changes)) {
        if (!(reply instanceof Reply.ChangeBucket.Changed)) {
          throw S3Error.INVALID_BUCKET_STATE.exception();
        }
      }
    }
    return new Merged(refused, later);
  }

  /** Returns the reason why a setting must not be taken, or cannot have an effect here. */
  private Optional<String> refusal(Bucket bucket, String kind, Optional<String> text)
      throws IOException {
    if (!KIND.matcher(kind).matches() || SettingTimes.kindOf(DocumentName.of(kind)).isEmpty()) {
      return Optional.of("it is no setting of a bucket");
    }
    if (text.isPresent()
        && FORMS.containsKey(kind)
        && !FORMS.get(kind).matcher(text.get()).matches()) {
      return Optional.of("its value is malformed or out of range");
    }
    // Lifecycle rules would delete versions without a code.
    boolean endsMfaDelete =
        text.isEmpty()
            ? kind.equals(DocumentName.MFA_DELETE.kind())
            : kind.equals(LifecycleDocument.KIND.name().kind());
    if (endsMfaDelete && bucket.documents().contains(DocumentName.MFA_DELETE)) {
      return Optional.of(
          "the bucket has MFA delete at the other site: disable it there with a code");
    }
    if (text.isPresent() && kind.equals(NotificationDocument.KIND.name().kind())) {
      if (NotificationDocument.isTooLong(text.get())) {
        return Optional.of("it has more than " + NotificationDocument.MAX_BYTES + " bytes");
      }
      for (var rule : NotificationDocument.KIND.parser().apply(text.get()).rules()) {
        if (destinations.find(rule.destination()).isEmpty()) {
          return Optional.of("the other site does not have the destination " + rule.destination());
        }
      }
    }
    boolean isClass = text.isPresent() && kind.equals(DefaultStorageClass.KIND.name().kind());
    if (isClass) {
      var name = DefaultStorageClass.KIND.parser().apply(text.get()).name();
      if (!canBeDefaultClass.test(name)) {
        return Optional.of("the other site does not have the storage class " + name);
      }
    }
    var policy = text.filter(_ -> kind.equals(Policy.KIND.name().kind()));
    if (index.query(new Query.ReadFeatureLevel()) < DefaultStorageClass.LEVEL
        && (isClass
            || policy.map(Policy.KIND.parser()).filter(Policy::needsLevelFour).isPresent())) {
      return Optional.of("it needs 'ninebark upgrade finish' at the other site");
    }
    return Optional.empty();
  }

  private static Command.ChangeSetting change(Bucket bucket, String kind, Optional<String> text) {
    var id = bucket.id();
    return switch (kind) {
      case SettingTimes.QUOTA ->
          new Command.SetQuota(id, text.map(ReplicatedSettings::quota).orElse(Quota.NONE));
      case SettingTimes.LOCK -> new Command.SetLockSettings(id, lock(text.orElse(NONE)));
      case "notification" -> {
        var rules = text.map(NotificationDocument.KIND.parser()).stream();
        var names = new HashSet<String>();
        rules.forEach(document -> document.rules().forEach(each -> names.add(each.destination())));
        yield new Command.SetNotifications(id, text.orElse(""), names);
      }
      default ->
          text.isPresent()
              ? new Command.PutDocument(id, DocumentName.of(kind), text.get())
              : new Command.DeleteDocument(id, DocumentName.of(kind));
    };
  }
}
