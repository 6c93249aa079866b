package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.ClusterProcess;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects faults into a cluster under load, with bodies of up to 6 MiB: into three machines with
 * all roles, and into members with separate roles. Acknowledged writes must stay, deleted objects
 * must not return, and every body must be correct. Reads must stay available, writes must resume,
 * and the history of each key must be linearizable.
 *
 * <p>Needs root, for networks and file systems. {@code -Dninebark.fault=NAME} runs one fault,
 * {@code -Dninebark.seed=N} repeats its random choices.
 */
class FaultsIT {
  private static final Duration RESUMED = Soak.latencyBound(Duration.ofSeconds(10));
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration CALM = Duration.ofSeconds(30);

  /**
   * The short form has one fault for each, and the long form all. {@link ClusterIT} kills
   * processes.
   */
  enum Layout {
    EQUAL_MACHINES("--machines=3", "pause-leader"),
    SEPARATE_ROLES(
        Soak.choose("--nodes=4 --disks=4", "--nodes=8") + " --replicas=3 --gateways=2",
        "partition-leader");

    final String shape;
    final String onlyFault;

    Layout(String shape, String onlyFault) {
      this.shape = shape + " --networks";
      this.onlyFault = onlyFault;
    }
  }

  private final long seed = Long.getLong("ninebark.seed", Soak.choose(1L, System.nanoTime()));
  private final SplittableRandom random = new SplittableRandom(seed);
  private final List<MixedLoad> loads = new ArrayList<>();
  private ClusterProcess cluster;
  private List<URI> endpoints;

  static boolean canMakeNetworks() throws InterruptedException {
    try {
      return new ProcessBuilder("unshare", "--net", "ip", "link", "set", "lo", "up")
              .start()
              .waitFor()
          == 0;
    } catch (IOException notLinux) {
      return false;
    }
  }

  @Test
  void three_equal_machines_lose_no_data_and_stay_available(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
    injectFaults(Layout.EQUAL_MACHINES, folder);
  }

  /**
   * In the gate, {@link ClusterIT} has this cluster and load, and the explorer cuts off leaders.
   */
  @Test
  @Tag("soak")
  void members_with_separate_roles_lose_no_data_and_stay_available(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
    injectFaults(Layout.SEPARATE_ROLES, folder);
  }

  @Test
  @Tag("soak")
  void a_leader_that_resumes_from_a_suspension_serves_nothing_outdated(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
    injectFaults(Layout.EQUAL_MACHINES, "suspend-leader", folder);
  }

  @Test
  @Tag("soak")
  void a_cluster_goes_on_if_only_one_link_fails_or_only_large_packets_are_lost(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
    injectFaults(Layout.EQUAL_MACHINES, "cut-one-link|lose-large-packets", folder);
  }

  private void injectFaults(Layout layout, Path folder) throws Exception {
    var only = System.getProperty("ninebark.fault", Soak.choose(layout.onlyFault, ".*"));
    injectFaults(layout, only, folder);
  }

  private void injectFaults(Layout layout, String only, Path folder) throws Exception {
    ClientTools.require("networks", canMakeNetworks());
    System.out.printf(
        "the logs are in %s; replay with -Dninebark.seed=%d and -Dninebark.fault=NAME%n",
        folder, seed);
    try (var started =
        new ClusterProcess(folder.resolve("cluster"), List.of(layout.shape.split(" ")))) {
      cluster = started;
      if ("suspend-leader".matches(only)) {
        cluster.allowSuspension();
      }
      endpoints = cluster.startAll();
      var faults =
          new Faults(cluster, new Random(seed))
              .all().stream().filter(fault -> fault.name().matches(only)).toList();
      assertThat(faults).as("faults named %s", only).isNotEmpty();
      double packedBytes = 0;
      for (var fault : faults) {
        if (!loads.isEmpty()) {
          awaitRepairs();
        }
        inject(fault);
        // A later restart resets this counter.
        for (var gateway : cluster.members(ProcessRole.GATEWAY)) {
          packedBytes +=
              cluster.pages(gateway, TIMEOUT).metric("ninebark_stripes_packed_bytes_total");
        }
      }
      assertThat(packedBytes).as("uploads that were written as packs").isPositive();
      // No later fault may restore or remove data of an earlier one.
      for (var load : loads) {
        assertThat(load.evaluate()).isEmpty();
      }
    }
  }

  private void inject(Faults.Fault fault) throws Exception {
    var load = MixedLoad.start(fault.name(), endpoints, random.split(), RESUMED);
    loads.add(load);
    load.addPackWriters(random.split());
    goesOn(load, "before");
    try {
      fault.inject().run();
      long struck = System.nanoTime();
      Await.await(RESUMED, () -> load.hasWrittenSince(struck));
      System.out.printf(
          "%s: a small and a large write after %d ms%n",
          fault, (System.nanoTime() - struck) / 1_000_000);
      goesOn(load, "during");
    } finally {
      fault.heal().run();
    }
    goesOn(load, "after");
    load.stop();
    if (fault.reads() == Faults.Reads.STOP) {
      load.ignoreFailedReads();
    }
    assertThat(load.evaluate()).isEmpty();
    if (fault.reads() == Faults.Reads.AVAILABLE) {
      assertThat(load.failedReads()).isEmpty();
    }
    System.out.println(fault + ": " + load);
  }

  /**
   * The next fault may affect other disks of the same stripes. Stripes that still wait after the
   * repairs belong to aborted writes, and garbage collection removes them after the GC watermark.
   */
  private void awaitRepairs() throws Exception {
    var gateway = cluster.pages(cluster.members(ProcessRole.GATEWAY).getFirst(), TIMEOUT);
    // Shards on handoff disks must return first. A wiped disk keeps the cluster from saying so.
    if (Waiting.holdsWithin(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofSeconds(1));
          return gateway.page("/health/redundant").statusCode() == 200;
        })) {
      return;
    }
    boolean isRepairing = true;
    while (isRepairing) {
      double before = cluster.incompleteStripes();
      isRepairing =
          before > 0 && Waiting.holdsWithin(CALM, () -> cluster.incompleteStripes() != before);
    }
  }

  private static void goesOn(MixedLoad load, String when) throws Exception {
    long now = System.nanoTime();
    int reads = load.reads();
    Await.await(
        TIMEOUT,
        () ->
            load.hasWrittenSince(now)
                && load.hasWrittenPackSince(now)
                && load.reads() > reads + 50);
    System.out.println(when + ": " + load);
  }

  /** The clients of a failed test would slow down all later ones. */
  @AfterEach
  void stopClients() {
    loads.forEach(MixedLoad::close);
  }
}
