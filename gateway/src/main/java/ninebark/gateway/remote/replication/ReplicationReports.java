package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.gateway.events.feed.ChangeFeeds;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Saves the state of replication in the index, where all gateways find it. Only the process that
 * replicates knows it. Threads: safe.
 */
public final class ReplicationReports implements Worker.Owner, AutoCloseable {
  private static final String NAME = "copies";
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final Index index;
  private final IdentityReplication identities;
  private final AntiEntropy antiEntropy;
  private final Supplier<Collection<ChangeSender.Failure>> refusedSettings;
  private final ReplicationTargets targets;
  private final BackgroundLoop loop =
      new BackgroundLoop("replication report", Cost.CONSTANT, Duration.ofSeconds(5), this::run);

  /** Written before the loop starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /** True since this process, as the leader, has read the saved counts. Used by the loop. */
  private boolean hasResumed;

  /**
   * State of replication.
   *
   * @param users replication of users and their rights
   * @param failures the failures, longest first
   * @param refused numbers of versions that cannot be replicated, by {@link #key}
   */
  public record State(
      List<IdentityReplication.State> users,
      List<ChangeSender.Failure> failures,
      Map<String, Long> refused) {
    private static final State NOTHING = new State(List.of(), List.of(), Map.of());
  }

  ReplicationReports(
      Index index,
      IdentityReplication identities,
      AntiEntropy antiEntropy,
      Supplier<Collection<ChangeSender.Failure>> refusedSettings,
      ReplicationTargets targets) {
    this.refusedSettings = refusedSettings;
    this.antiEntropy = antiEntropy;
    this.index = index;
    this.identities = identities;
    this.targets = targets;
  }

  /**
   * @param isLeader returns true while this process replicates
   */
  void start(BooleanSupplier isLeader) {
    isBackgroundLeader = isLeader;
    loop.start(index.activity());
  }

  public static String key(BucketId bucket, String arn) {
    return bucket + " " + arn;
  }

  /** Returns the newest report. */
  public static State read(Index index) throws IOException {
    return index.query(new Query.ListReports(NAME)).stream()
        .findFirst()
        .map(report -> AdminJson.read(report.text(), State.class))
        .orElse(State.NOTHING);
  }

  private Duration run() throws IOException {
    if (!isBackgroundLeader.getAsBoolean()) {
      hasResumed = false;
      targets.progress().counts().values().forEach(count -> count.refused().forget());
      return INTERVAL;
    }
    var saved = read(index);
    if (!hasResumed) {
      resume(saved);
      hasResumed = true;
    }
    var state = state();
    if (!state.failures.isEmpty()) {
      loop.wake();
    }
    if (!state.equals(saved)) {
      Reports.save(index, NAME, AdminJson.write(state));
    }
    return INTERVAL;
  }

  /** Takes over the saved counts, except those of deleted buckets and of former targets. */
  private void resume(State saved) throws IOException {
    for (var feed : ChangeFeeds.all(index)) {
      var bucket = feed.bucket().id();
      for (var consumer : feed.positions().keySet()) {
        long refused = saved.refused().getOrDefault(key(bucket, consumer), 0L);
        if (refused > 0) {
          targets.progress().of(bucket, consumer).refused().resume(refused);
        }
      }
    }
  }

  private State state() {
    var refused = new TreeMap<String, Long>();
    targets
        .progress()
        .counts()
        .forEach((copy, count) -> {
          // The saved report had no number for any count that is not resumed yet.
          count.refused().resume(0);
          long sum = count.refused().sum();
          if (sum > 0) {
            refused.put(copy, sum);
          }
        });
    var named = new HashSet<List<String>>();
    var failures =
        Stream.of(
                targets.progress().failures().get(),
                antiEntropy.failures(),
                identities.failures(),
                refusedSettings.get())
            .flatMap(Collection::stream)
            .filter(failure -> named.add(List.of(failure.bucket(), failure.consumer())))
            .sorted(Comparator.comparing(ChangeSender.Failure::since))
            .toList();
    return new State(identities.state(), failures, refused);
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
