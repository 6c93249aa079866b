package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import ninebark.gateway.access.identities.ReplicatedIdentities;
import ninebark.gateway.access.identities.ReplicatedIdentities.Sent;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;

/**
 * Replicates changes of users, groups, roles, policies and encryption keys to the second sites that
 * get all buckets. Others get none, because the changes contain all secret keys. Threads: safe.
 */
public final class IdentityReplication implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  /** Time until identities that differ are compared again, which someone may have corrected. */
  private static final Duration COMPARISON_INTERVAL = Duration.ofSeconds(30);

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int ATTEMPTS = 1;

  private final ReplicatedIdentities identities;
  private final InstantSource clock;
  private final Map<URI, Copy> copies = new ConcurrentHashMap<>();

  /** Written before the first target is added. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /** Written before the first target is added. */
  private Sites sites = _ -> false;

  /** The second sites, as the index has them. */
  interface Sites {
    /** Returns true if the site of a target still gets all buckets. */
    boolean getsAll(ReplicationTarget target) throws IOException;
  }

  /** The replication to a site was stopped, and this process has not removed its target yet. */
  private static final class StoppedException extends IOException {
    private static final long serialVersionUID = 1;
  }

  public IdentityReplication(ReplicatedIdentities identities, InstantSource clock) {
    this.identities = identities;
    this.clock = clock;
  }

  /**
   * State of the replication to one target.
   *
   * @param arn names the store, without a bucket
   * @param epoch of the last change of identities that it has; 0 before the first transfer
   * @param difference an identity that stays different at the target
   */
  public record State(
      String arn,
      long epoch,
      Optional<ChangeSender.Failure> failure,
      Optional<String> difference) {}

  /** The replication to one target. */
  private final class Copy implements AutoCloseable {
    final ReplicationTarget target;

    /** Names the store in reports, without a bucket. */
    private final String arn;

    private final S3Client client;
    private final BackgroundLoop loop;
    private volatile Sent sent = Sent.NOTHING;
    private final AtomicBoolean isDoubted = new AtomicBoolean();
    private volatile Instant compared = Instant.EPOCH;
    private volatile Optional<ChangeSender.Failure> failure = Optional.empty();

    Copy(ReplicationTarget target) throws IOException {
      this.target = target;
      arn = target.arn().substring(0, target.arn().lastIndexOf(':'));
      client =
          new S3Client(
              target.endpoint(),
              new ClientKey(target.accessKeyId(), target.secret(), Optional.empty()),
              Optional.empty(),
              ATTEMPTS,
              TIMEOUT);
      loop = new BackgroundLoop("identity replication", Cost.PER_CHANGE, RETRY_DELAY, this::run);
      loop.start(identities.identities().activity());
    }

    private Duration run() throws InterruptedException {
      if (!isBackgroundLeader.getAsBoolean()) {
        return INTERVAL;
      }
      if (isDoubted.getAndSet(false)) {
        sent = Sent.NOTHING;
      }
      try {
        boolean mustCompare =
            !sent.different().isEmpty()
                && clock.instant().isAfter(compared.plus(COMPARISON_INTERVAL));
        if (identities.hasChanged(sent) || mustCompare) {
          compared = clock.instant();
          sent = identities.send(sent, this::send);
        }
        if (!sent.different().isEmpty()) {
          loop.dueIn(COMPARISON_INTERVAL);
        }
        failure = Optional.empty();
        return INTERVAL;
      } catch (StoppedException _) {
        failure = Optional.empty();
        return INTERVAL;
      } catch (IOException | S3Exception failed) {
        var since = failure.map(ChangeSender.Failure::since).orElseGet(clock::instant);
        failure = Optional.of(new ChangeSender.Failure("", arn, since, reason(failed)));
        return loop.dueIn(RETRY_DELAY);
      }
    }

    private static String reason(Exception failed) {
      return failed instanceof S3Client.RequestRefusedException refused
          ? refused.reason()
          : Failures.describe(failed);
    }

    private String send(String changes) throws IOException, InterruptedException {
      // Another gateway may have stopped the replication. The index is asked after the changes were
      // read, so no secret that is newer than the stop can leave.
      if (!sites.getsAll(target)) {
        throw new StoppedException();
      }
      var body = MinioApi.encrypt(target.secret(), changes.getBytes(StandardCharsets.UTF_8));
      var result = client.send("PUT", MinioApi.MERGE, Headers.EMPTY, body);
      return new String(result, StandardCharsets.UTF_8);
    }

    State state() {
      return new State(arn, sent.epoch(), failure, difference());
    }

    private Optional<String> difference() {
      var others = sent.different().size() - 1;
      return sent.different().entrySet().stream()
          .min(Map.Entry.comparingByKey())
          .map(first ->
              first.getKey().substring(first.getKey().indexOf('/') + 1)
                  + ": "
                  + first.getValue()
                  + (others == 0 ? "" : "; " + others + " more differ"));
    }

    @Override
    public void close() {
      loop.close();
      client.close();
    }
  }

  /**
   * @param isLeader returns true while this process replicates
   */
  void start(BooleanSupplier isLeader, Sites current) {
    sites = current;
    isBackgroundLeader = isLeader;
  }

  /** Replicates to the second sites among these targets, and to no others. */
  void set(Collection<ReplicationTarget> targets) throws IOException {
    var endpoints =
        targets.stream().map(ReplicationTarget::endpoint).collect(Collectors.toUnmodifiableSet());
    for (var endpoint : List.copyOf(copies.keySet())) {
      if (!endpoints.contains(endpoint)) {
        remove(endpoint);
      }
    }
    for (var target : targets) {
      add(target);
    }
  }

  /** Replicates to a target, if it is a second site that gets all buckets. */
  synchronized void add(ReplicationTarget target) throws IOException {
    if (!target.takesAll()) {
      return;
    }
    var known = copies.get(target.endpoint());
    if (known != null
        && known.target.accessKeyId().equals(target.accessKeyId())
        && known.target.secret().equals(target.secret())) {
      return;
    }
    remove(target.endpoint());
    copies.put(target.endpoint(), new Copy(target));
  }

  /** Sends all identities to a store that may have lost some. */
  void sendAllAgain(URI endpoint) {
    Optional.ofNullable(copies.get(endpoint)).ifPresent(copy -> copy.isDoubted.set(true));
    identities.identities().activity().noteChange();
  }

  /** Replicates no more changes to a store. */
  void remove(URI endpoint) {
    var ended = copies.remove(endpoint);
    if (ended != null) {
      ended.close();
    }
  }

  /** Returns the state of the replication that this process runs. */
  List<State> state() {
    return copies.values().stream()
        .map(Copy::state)
        .sorted(Comparator.comparing(State::arn))
        .toList();
  }

  /** Returns the current epoch of this store's identities. */
  public long newestEpoch() throws IOException {
    var _ = identities.identities().refresh();
    return identities.identities().epoch();
  }

  /** Returns why replication fails, with an empty name of the bucket. */
  public List<ChangeSender.Failure> failures() {
    return copies.values().stream().flatMap(copy -> copy.failure.stream()).toList();
  }

  @Override
  public List<Worker> workers() {
    return copies.values().stream().<Worker>map(copy -> copy.loop).toList();
  }

  @Override
  public void close() {
    copies.keySet().forEach(this::remove);
  }
}
