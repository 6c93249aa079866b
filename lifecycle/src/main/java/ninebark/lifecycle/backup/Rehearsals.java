package ninebark.lifecycle.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.units.Amounts;

/**
 * Rehearses the restore of this store's backup, one rehearsal at a time.
 *
 * <p>A rehearsal runs the code of a real restore, into a temporary index and temporary disks, and
 * then {@linkplain RehearsalComparison compares} them with this store. The temporary store has
 * neither listeners nor background work, so nothing acts on its data, and the provider is only
 * read.
 *
 * <p>Threads: safe.
 */
public record Rehearsals(RestoreTarget live, Provider.Connector providers, Places places, Job job)
    implements AutoCloseable {

  /** The space that a version takes in the temporary store besides its shards. */
  private static final long ROW_BYTES = 4 << 10;

  /**
   * The arguments of a rehearsal.
   *
   * @param sampleBytes the size of the sample; empty to restore everything
   * @param folder receives the temporary store; empty for the data folder
   * @param rootKey as in {@link RestoreRequest}
   */
  public record Request(Optional<Long> sampleBytes, Optional<String> folder, List<String> rootKey) {
    /** Omits the secrets. */
    @Override
    public String toString() {
      return "rehearsal of " + sampleBytes.map(Amounts::bytes).orElse("everything");
    }
  }

  /** An empty index with disks. Closing it deletes all its files. */
  public interface TemporaryStore extends AutoCloseable {
    Path folder();

    Index index();

    /** Returns its disks, which encrypt with the live store's root key. */
    Stripes stripes();

    StripeKind stripeKind();

    @Override
    void close() throws IOException;
  }

  /** Creates temporary stores. */
  public interface Places {
    /**
     * @param parent empty for the data folder
     * @param dataBytes the size of the objects that the store will receive
     * @throws IOException if there is too little room
     */
    TemporaryStore create(Optional<Path> parent, long dataBytes) throws IOException;
  }

  /** Starts a rehearsal, which the job shows. */
  public void start(Request request) throws IOException {
    var state = new BackupState(live.index(), live.cipher());
    var plan =
        state
            .plan()
            .orElseThrow(() ->
                new IOException("this store has no backup; see 'ninebark backup start --help'"));
    var written =
        state
            .written(plan)
            .head()
            .orElseThrow(() ->
                new IOException(
                    "the backup has no restore point yet; see 'ninebark backup status'"));
    job.start(
        request.toString(),
        transcript -> {
          var size = new Query.Count(0, 0);
          for (var bucket : buckets()) {
            size = size.plus(live.index().query(new Query.MeasureUse(bucket.id())));
          }
          var sample =
              request.sampleBytes.isEmpty()
                  ? RestoreSample.all()
                  : RestoreSample.of(request.sampleBytes.get(), size);
          // A sample overshoots by at most one version, unless a key has many large versions.
          long dataBytes =
              Math.min(
                  size.bytes() + size.objects() * ROW_BYTES,
                  2 * request.sampleBytes.orElse(Long.MAX_VALUE / 2));
          try (var provider = providers.connect(plan.access());
              var temporary = places.create(request.folder.map(Path::of), dataBytes)) {
            transcript.note(
                "Restoring %s into a temporary store in %s."
                    .formatted(sample.isAll() ? "everything" : "a sample", temporary.folder()));
            var scope = new RestoreScope(Optional.empty(), Optional.empty(), "");
            var target = targetOf(temporary);
            var restore =
                new StoreRestore(
                    target,
                    new RestoreRequest(plan.access(), scope, request.rootKey, false),
                    provider,
                    transcript);
            rehearse(restore, target, sample, written, transcript);
          } catch (AmbiguousRestorePointException ambiguous) {
            ambiguous.candidates().forEach(candidate -> transcript.note(candidate.line()));
            transcript.problem(
                "a restore would have to ask which of these restore points is right: "
                    + ambiguous.reason());
          }
          transcript.note("The temporary store is deleted.");
        });
  }

  private List<Bucket> buckets() throws IOException {
    var all = new ArrayList<>(AllBuckets.byId(live.index()::query));
    all.removeIf(bucket -> bucket.name().equals(SnapshotNames.BUCKET));
    return all;
  }

  private RestoreTarget targetOf(TemporaryStore temporary) {
    return new RestoreTarget(
        temporary.index(),
        temporary.stripes(),
        live.cipher(),
        _ -> Optional.of(temporary.stripeKind()),
        new RehearsedIdentities(live.identities()),
        live.contentIds(),
        true,
        (name, _, _) -> {
          throw new IOException("tier " + name + ": a rehearsal takes no tier over");
        });
  }

  /**
   * @param written the newest restore point that this store had written before the rehearsal
   */
  private void rehearse(
      StoreRestore restore,
      RestoreTarget target,
      RestoreSample sample,
      Instant written,
      Transcript transcript)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    var manifest = restore.run(sample).orElseThrow();
    var elapsed = Duration.ofNanos(System.nanoTime() - began);
    if (manifest.time().isBefore(written)) {
      transcript.problem(
          "this store has written the restore point %s, but the provider does not return it"
              .formatted(written));
    }
    compareIdentities(restore.source().archive().settings(manifest), target, transcript);
    var comparison = new RehearsalComparison(live, target, sample, transcript);
    for (var here : buckets()) {
      var progress = Optional.ofNullable(manifest.progress().get(here.id().value()));
      var there = target.index().findBucket(here.name().value());
      if (progress.isEmpty()) {
        transcript.note("bucket %s: is newer than the restore point".formatted(here.name()));
      } else if (there.isPresent()) {
        comparison.compare(here, there.get(), progress.get());
      }
    }
    transcript.note(
        "Equal to this store: %s, with order, metadata and bytes. Changed since the restore point: %s."
            .formatted(
                Amounts.count(comparison.equalCount(), "version"),
                Amounts.count(comparison.changedCount(), "key")));
    if (sample.tooLargeCount() > 0) {
      transcript.note(
          "Larger than the whole sample, and so left out: %s."
              .formatted(Amounts.count(sample.tooLargeCount(), "version")));
    }
    transcript.note(describeTime(sample, elapsed));
  }

  private void compareIdentities(
      StoreSettings settings, RestoreTarget target, Transcript transcript) throws IOException {
    var here = live.identities().export();
    if (live.index().query(new Query.ReadAccessState(Optional.empty())).identityEpoch()
        != settings.identityEpoch()) {
      transcript.note(
          "Users, policies or keys have changed since the restore point, and are not compared. A new time of a key's last use also counts as a change.");
      return;
    }
    var there = target.identities().export();
    var names = new TreeSet<>(here.keySet());
    names.addAll(there.keySet());
    names.stream()
        .filter(name -> !Objects.equals(here.get(name), there.get(name)))
        .forEach(name -> transcript.problem(name + ": differs in the backup"));
  }

  private static String describeTime(RestoreSample sample, Duration elapsed) {
    var restored =
        "Restoring %s took %s.".formatted(describe(sample.taken()), Amounts.span(elapsed));
    if (sample.taken().equals(sample.seen())) {
      return restored + " That is the time of a full restore on this machine.";
    }
    return sample.taken().objects() == 0
        ? "The sample is empty, so there is no estimate; choose a larger --sample."
        : "%s At that rate, a full restore of %s takes about %s."
            .formatted(restored, describe(sample.seen()), Amounts.span(sample.estimate(elapsed)));
  }

  private static String describe(Query.Count count) {
    return "%s (%s)"
        .formatted(Amounts.count(count.objects(), "version"), Amounts.bytes(count.bytes()));
  }

  @Override
  public void close() {
    job.close();
  }
}
