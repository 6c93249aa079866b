package ninebark.deploy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import javax.tools.ToolProvider;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates whole clusters with random clients and faults, each on one thread and decided by its
 * seed. CONTRIBUTING.md says how to let it run for hours, and how to replay a seed.
 */
class SimulationTest {
  private static final String REPLAY =
      "./ninebark test 'SimulationTest#clusters*' -Dninebark.seed=";

  /** Set for long runs, which take new seeds. */
  private static final String LONG_RUN = "ninebark.minutes";

  /** The clusters of a run without a limit of time, whose seeds are always the same. */
  private static final int FIXED_CLUSTER_COUNT = 1;

  /**
   * Time after which a long run starts new processes. The JVM keeps some threads of killed
   * processes, and with them their clusters: a few MiB for each one that was simulated.
   */
  private static final long PROCESS_MINUTES = 45;

  /** A seed also decides the shape of its cluster, and with it the CPU time of the simulation. */
  private static final String SMALL_CLUSTER_SEED = "2";

  private static final String LARGE_SITES_SEED = "1";

  @TempDir private Path folder;

  /** Packs the classes that the JVM needs before the others. */
  private Path agent() throws IOException {
    var manifest = new Manifest();
    var attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", SimulationAgent.class.getName());
    attributes.putValue("Can-Retransform-Classes", "true");
    var jar = folder.resolve("agent.jar");
    try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
      var types = new ArrayList<Class<?>>(List.of(SimulatedEdge.class.getDeclaredClasses()));
      types.add(SimulatedEdge.class);
      for (var type : types) {
        var name = type.getName().replace('.', '/') + ".class";
        out.putNextEntry(new JarEntry(name));
        try (var bytes = type.getClassLoader().getResourceAsStream(name)) {
          bytes.transferTo(out);
        }
      }
    }
    return jar;
  }

  /** Returns the feature level of the clusters, which is that of a new store by default. */
  private static int featureLevel() {
    return Integer.getInteger("ninebark.level", StoreTime.LEVEL);
  }

  /** Runs {@link Simulation} with these arguments. */
  private void simulate(String... arguments) throws IOException, InterruptedException {
    simulate(1, arguments);
  }

  /** Runs {@link Simulation} in some processes at once, which choose different seeds. */
  private void simulate(int processCount, String... arguments)
      throws IOException, InterruptedException {
    var agent = agent();
    var command =
        new ArrayList<String>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-javaagent:" + agent + "=" + agent,
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "--add-opens=java.base/java.util.concurrent=ALL-UNNAMED",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Djava.nio.channels.spi.SelectorProvider=" + SimulatedSockets.class.getName(),
                // Otherwise the threads of killed processes are never freed.
                "-Djdk.trackAllThreads=false",
                // The order of objects without a hash code of their own must not be random.
                "-XX:+UnlockExperimentalVMOptions",
                "-XX:hashCode=2",
                // The number of event loops depends on it.
                "-XX:ActiveProcessorCount=2",
                // The optimizing compiler pays off after minutes.
                Long.getLong(LONG_RUN) == null
                    ? "-XX:TieredStopAtLevel=1"
                    : "-XX:+TieredCompilation",
                "-XX:+UseSerialGC",
                "-Xmx2g",
                "-Xshare:auto",
                "-Xlog:disable",
                "-Dlogback.configurationFile=simulation/log.xml",
                "-Dninebark.log=" + System.getProperty("ninebark.log", "OFF"),
                "-Dninebark.level=" + featureLevel(),
                "-cp",
                folder + File.pathSeparator + System.getProperty("java.class.path"),
                Simulation.class.getName()));
    command.addAll(List.of(arguments));
    var processes = new ArrayList<Process>();
    var readers = new ArrayList<Thread>();
    var text = new StringBuffer();
    try {
      for (int number = 0; number < processCount; number++) {
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        processes.add(process);
        readers.add(Thread.ofVirtual().start(() -> print(process, text)));
      }
      for (var reader : readers) {
        reader.join();
      }
      for (var process : processes) {
        assertThat(process.waitFor())
            .as("%s%nReplay a seed with %sN -Dninebark.level=%d", text, REPLAY, featureLevel())
            .isZero();
      }
    } finally {
      processes.forEach(Process::destroyForcibly);
    }
  }

  /** Prints the output of a process at once, because it may take hours. */
  private static void print(Process process, StringBuffer text) {
    process
        .inputReader()
        .lines()
        .forEach(
            line -> {
              System.out.println(line);
              text.append(line).append('\n');
            });
  }

  /** Puts a fault into a class of the store, which the next simulation uses. */
  private void plant(String source, String correct, String wrong) throws IOException {
    var path = Path.of("..", source);
    var text = Files.readString(path);
    assertThat(text).as("%s, into which a fault is put", source).contains(correct);
    var changed = folder.resolve(path.getFileName());
    Files.writeString(changed, text.replace(correct, wrong));
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-nowarn",
                "-d",
                folder.toString(),
                "-cp",
                System.getProperty("java.class.path"),
                changed.toString());
    assertThat(status).isZero();
  }

  @Test
  void a_cluster_keeps_its_guarantees_for_some_minutes() throws IOException, InterruptedException {
    simulate("short", SMALL_CLUSTER_SEED);
  }

  @Test
  @Tag("soak")
  void two_large_sites_keep_their_guarantees() throws IOException, InterruptedException {
    simulate("short", LARGE_SITES_SEED);
  }

  @Test
  @Tag("soak")
  void a_destroyed_az_is_repaired_and_replaced() throws IOException, InterruptedException {
    simulate("az", System.getProperty("ninebark.seed", SMALL_CLUSTER_SEED));
  }

  @Test
  @Tag("gate")
  void clocks_that_err_by_years_delete_nothing_early_and_stop_no_rule()
      throws IOException, InterruptedException {
    simulate("clocks", System.getProperty("ninebark.seed", SMALL_CLUSTER_SEED));
  }

  @Test
  @Tag("soak")
  void a_time_that_jumps_with_the_clocks_is_found() throws IOException {
    plant(
        "metadata/src/main/java/ninebark/metadata/StoreTime.java",
        "Math.min(steadyMillis, wallMillis)",
        "wallMillis");
    assertThatThrownBy(
            () -> {
              for (int seed = 2; seed < 10; seed++) {
                simulate("clocks", Integer.toString(seed));
              }
            })
        .hasMessageContaining("was deleted before its time");
  }

  @Test
  @Tag("gate")
  void the_same_seed_gives_the_same_history() throws IOException, InterruptedException {
    simulate("repeat", Soak.choose(SMALL_CLUSTER_SEED, LARGE_SITES_SEED));
  }

  @Test
  @Tag("gate")
  void threads_that_wait_for_a_monitor_continue_at_fixed_times()
      throws IOException, InterruptedException {
    simulate("monitors");
  }

  @Test
  @Tag("gate")
  void time_passes_for_an_event_loop_that_polls() throws IOException, InterruptedException {
    simulate("poll");
  }

  @Test
  @Tag("gate")
  void an_acknowledged_entry_that_a_replica_lacks_is_found()
      throws IOException, InterruptedException {
    simulate("find", ReplicatedLog.Fault.EARLY_ACKNOWLEDGEMENT.name());
  }

  @ParameterizedTest
  @Tag("soak")
  @EnumSource(value = ReplicatedLog.Fault.class, mode = EXCLUDE, names = "NONE")
  void each_broken_promise_of_the_log_is_found(ReplicatedLog.Fault fault)
      throws IOException, InterruptedException {
    simulate("find", fault.name());
  }

  @ParameterizedTest
  @Tag("gate")
  @EnumSource(PlantedFault.class)
  void a_fault_can_still_be_planted(PlantedFault fault) throws IOException {
    plant(fault.source, fault.correct, fault.wrong);
  }

  @ParameterizedTest
  @Tag("soak")
  @EnumSource(PlantedFault.class)
  void a_fault_of_each_part_is_found(PlantedFault fault) throws IOException, InterruptedException {
    plant(fault.source, fault.correct, fault.wrong);
    System.out.println("planted " + fault);
    simulate("find", ReplicatedLog.Fault.NONE.name());
  }

  @Test
  @Tag("soak")
  void clusters_keep_their_guarantees() throws IOException, InterruptedException {
    var seed = Optional.ofNullable(Long.getLong("ninebark.seed"));
    if (seed.isPresent()) {
      simulate("replay", seed.get().toString());
    } else if (Long.getLong(LONG_RUN) == null) {
      simulate("count", Integer.toString(FIXED_CLUSTER_COUNT));
    } else {
      var parts = new ArrayList<Executable>();
      for (long left = Long.getLong(LONG_RUN); left > 0; left -= PROCESS_MINUTES) {
        var seconds = Long.toString(60 * Math.min(left, PROCESS_MINUTES));
        parts.add(() -> simulate(2, "run", seconds));
      }
      assertAll(parts);
    }
  }
}
