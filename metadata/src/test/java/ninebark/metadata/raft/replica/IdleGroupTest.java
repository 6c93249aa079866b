package ninebark.metadata.raft.replica;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.lease.BackgroundLeader;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.DemandExchange;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas and a gateway without one, which become idle and wake together. */
@Tag("gate")
class IdleGroupTest {
  private static final Duration SETTLING_TIME = Duration.ofSeconds(8);

  @TempDir Path folder;

  private final List<AutoCloseable> resources = new ArrayList<>();
  private final List<Index> members = new ArrayList<>();
  private TestGroup group;
  private Index gateway;

  /** Calls the member that has joined last. */
  private volatile Runnable callGateway;

  @BeforeEach
  void start() throws IOException {
    group = keep(new TestGroup(folder, 3, IndexLimits.DEFAULT));
    group.activities = () -> new Activity(SETTLING_TIME);
    for (var peer : group.group.peers()) {
      join(peer.id(), group.start(peer.id()));
    }
    gateway = keep(group.connect(Features.OF_THIS_BUILD));
    join("gateway", gateway);
  }

  private void join(String name, Index index) throws IOException {
    var voters = keep(IndexVoters.connect(group.group, TestGroup.PLAINTEXT));
    var exchange =
        keep(
            new DemandExchange(
                index, voters.client(), group.group::peers, name, () -> callGateway.run()));
    callGateway = exchange::exchangeNow;
    exchange.start();
    members.add(index);
  }

  private <T extends AutoCloseable> T keep(T resource) {
    resources.add(resource);
    return resource;
  }

  @AfterEach
  void stop() throws Exception {
    for (var resource : resources.reversed()) {
      resource.close();
    }
  }

  private BackgroundLeader candidate(Index index) {
    return keep(
        BackgroundLeader.start(
            index,
            BackgroundLeader.LEASE,
            () -> true,
            () -> false,
            _ -> {},
            new SimpleMeterRegistry()));
  }

  private long idleCount() {
    return members.stream().filter(one -> one.activity().isIdle()).count();
  }

  private long lastEntryMillis() throws IOException {
    return gateway.query(new Query.ReadClock()).millis();
  }

  @Test
  void the_holder_keeps_its_lease_while_idle_without_entries_and_one_member_wakes_all()
      throws Exception {
    await(() -> gateway.finishUpgrade().isFinished());
    var holder = candidate(gateway);
    await(holder::isHeld);
    var rival = candidate(members.getFirst());

    // On a busy machine, an election or a late answer may interrupt an idle period.
    var _ =
        TestGroup.awaitPatiently(
            "an idle period without entries that outlasts the lease",
            () -> {
              if (idleCount() < members.size()) {
                return null;
              }
              long before = lastEntryMillis();
              Pace.pause(BackgroundLeader.LEASE.plusSeconds(1));
              return lastEntryMillis() == before ? before : null;
            });
    assertThat(holder.isHeld()).isTrue();

    long idleEntryMillis = lastEntryMillis();
    try (var _ = members.getFirst().activity().begin()) {
      await(() -> idleCount() == 0 && lastEntryMillis() > idleEntryMillis);
      assertThat(holder.isHeld()).isTrue();
      assertThat(rival.isHeld()).isFalse();
    }
    await(() -> idleCount() == members.size());
    holder.close();
    await(rival::isHeld);
  }

  @Test
  void a_group_becomes_idle_only_after_its_upgrade_and_a_silent_replica_wakes_it()
      throws Exception {
    var _ = group.leader();
    Pace.pause(SETTLING_TIME.plusSeconds(1));
    assertThat(idleCount()).isZero();

    await(() -> gateway.finishUpgrade().isFinished());
    await(() -> idleCount() == members.size());

    var silent = group.follower();
    members.remove(group.replica(silent));
    group.stop(silent);
    await(() -> idleCount() == 0);
  }
}
