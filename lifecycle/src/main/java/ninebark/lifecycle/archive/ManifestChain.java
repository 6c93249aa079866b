package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;

/**
 * Appends manifests to the chain of one store: chooses their names, links each to its predecessor,
 * uploads it, and reads it back. {@link ManifestWriter} supplies the manifests that have changes.
 *
 * <p>Threads: one. Invariant: each name is later than all names that were sent before.
 */
public final class ManifestChain {
  /**
   * An idle store writes manifests too, so that a restore shows how recent the archive is. While
   * its drives sleep, it writes only one a day, because the index must record each.
   */
  public static final Duration IDLE_INTERVAL = Duration.ofHours(1);

  /** Leaves two centuries until the first name of a pack that a listing would miss. */
  private static final Instant LATEST_FOREIGN_TIME = Instant.parse("2300-01-01T00:00:00Z");

  private final ArchiveSource source;
  private final Provider provider;
  private final DataCipher cipher;
  private Optional<Manifest> head;

  /** The time of the last manifest that was sent. The provider may have it despite a failure. */
  private long sentMillis;

  private Journal journal = _ -> {};
  private OptionalInt keyVersion = OptionalInt.empty();
  private List<Instant> abandoned = List.of();

  /** Learns of each manifest before the provider does, and may prevent its upload by failing. */
  public interface Journal {
    void beforeUpload(Manifest manifest) throws IOException;
  }

  /**
   * @param head the newest manifest of the archive
   */
  public ManifestChain(
      ArchiveSource source, Provider provider, DataCipher cipher, Optional<Manifest> head) {
    this.source = source;
    this.provider = provider;
    this.cipher = cipher;
    this.head = head;
    sentMillis = head.map(last -> last.time().toEpochMilli()).orElse(0L);
  }

  public Optional<Manifest> head() {
    return head;
  }

  public void setJournal(Journal newJournal) {
    journal = newJournal;
  }

  /** Sets the version of the root key for later manifests. The default is its newest version. */
  public void setKeyVersion(int number) {
    keyVersion = OptionalInt.of(number);
  }

  /**
   * Gives later manifests names after this time, unless it is so late that a forger could use it to
   * push them beyond the last valid name.
   */
  public void continueAfter(Instant time) {
    long limit =
        Math.max(LATEST_FOREIGN_TIME.toEpochMilli(), sentMillis + IDLE_INTERVAL.toMillis());
    if (time.toEpochMilli() <= limit) {
      sentMillis = Math.max(sentMillis, time.toEpochMilli());
    }
  }

  /** Makes the next manifest {@linkplain Manifest.Lineage#abandoned abandon} these manifests. */
  public void abandon(List<Instant> tips) {
    abandoned = List.copyOf(tips);
    tips.forEach(this::continueAfter);
  }

  /** Writes the newest manifest again, as its own successor. */
  public Manifest repeat(Instant now, Optional<Instant> lockedUntil) throws IOException {
    return repeat(now, lockedUntil, false);
  }

  /**
   * Repeats the newest manifest as the last one under a version of the root key that was replaced.
   * So a reader or a copy of the server that has only this version learns that the chain goes on.
   */
  public void endKey(Instant now, Optional<Instant> lockedUntil) throws IOException {
    // A holder of the replaced key can occupy the next names.
    openArchive()
        .manifests()
        .forEach(
            Optional.of(Instant.ofEpochMilli(sentMillis)),
            (time, _) -> {
              if (time.toEpochMilli() == sentMillis + 1) {
                sentMillis++;
              }
            });
    var _ = repeat(now, lockedUntil, true);
  }

  private Manifest repeat(Instant now, Optional<Instant> lockedUntil, boolean endsKey)
      throws IOException {
    var last = head.orElseThrow();
    var time = Instant.ofEpochMilli(sentMillis + 1);
    return upload(
        new Manifest(
            last.store(),
            time,
            Collections.max(List.of(time, last.finished())),
            Optional.of(last.time()),
            last.isComplete(),
            last.settings(),
            last.runs(),
            last.merged(),
            Map.of(),
            last.progress(),
            last.keep(),
            lineage(now, endsKey),
            last.rewrite()),
        lockedUntil);
  }

  /**
   * Begins a chain with an incomplete manifest that has no objects, and uploads no pack.
   *
   * @param other provides the settings, which each manifest must have
   */
  public Manifest writeEmpty(Manifest other, Instant now, Optional<Instant> lockedUntil)
      throws IOException {
    var time = Instant.ofEpochMilli(sentMillis + 1);
    return upload(
        new Manifest(
            source.store(),
            time,
            time,
            Optional.empty(),
            false,
            other.settings(),
            List.of(),
            time,
            Map.of(),
            // The store may continue this manifest, and must then scan each bucket from its start.
            other.progress().keySet().stream()
                .collect(Collectors.toMap(id -> id, _ -> BucketProgress.NEW)),
            other.keep(),
            lineage(now, false),
            Optional.empty()),
        lockedUntil);
  }

  /**
   * Returns the name of the next manifest. Names never go back, so they stay ahead of a clock that
   * was corrected. They then advance at half the speed of the clock until it has caught up, because
   * full runs, scans and the retention are measured by names, and must go on meanwhile.
   */
  Instant nextTime(Instant now) {
    long millis = Math.max(now.toEpochMilli(), sentMillis + 1);
    var ahead = head.filter(last -> last.lineage().isPresent() && last.time().isAfter(now));
    if (ahead.isPresent()) {
      long step = Duration.between(ahead.get().clock(), now).toMillis() / 2;
      millis =
          Math.max(
              millis, ahead.get().time().toEpochMilli() + Math.min(step, IDLE_INTERVAL.toMillis()));
    }
    return Instant.ofEpochMilli(millis);
  }

  Optional<Manifest.Lineage> lineage(Instant clock, boolean endsKey) {
    return Optional.of(
        new Manifest.Lineage(
            head.map(Manifest::digest).orElse(""), clock, abandoned, endsKey, provider.address()));
  }

  Manifest upload(Manifest next, Optional<Instant> lockedUntil) throws IOException {
    var manifests = openArchive().manifests();
    journal.beforeUpload(next);
    sentMillis = Math.max(sentMillis, next.time().toEpochMilli());
    int version = keyVersion.orElseGet(cipher::newestVersion);
    manifests.create(new StoredManifest(next, version), lockedUntil);
    try {
      head = Optional.of(manifests.read(next.time(), version, next.link()::matches).manifest());
    } catch (DamagedObjectException lost) {
      throw new IOException(
          "the provider does not return the manifest that it has just accepted", lost);
    }
    abandoned = List.of();
    return head.orElseThrow();
  }

  Archive openArchive() {
    return new Archive(provider, cipher, source.tier());
  }
}
