package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the shards after a crash at any moment with a simple model of the acknowledged ones. */
@Tag("gate")
class CrashTest {
  private static final int SEEDS = Integer.getInteger("ninebark.seeds", 60);

  /** A disk, and the model of its shards. */
  private static final class History {
    final SimulatedDisk disk;
    final String replayHint;
    final Map<Integer, Integer> stored = new HashMap<>();
    final Set<Integer> erased = new HashSet<>();

    /**
     * Shards whose append or erasure was interrupted. They may exist or not, but never with wrong
     * data.
     */
    final Map<Integer, Integer> unknown = new HashMap<>();

    int nextNumber = 1;

    History(long seed, int crashAt) throws IOException {
      disk = new SimulatedDisk(seed);
      disk.files.setPunchesHoles(seed % 4 != 0);
      replayHint = " -- replay: -Dninebark.seed=" + seed + ", crash at operation " + crashAt;
    }

    void putSome() throws IOException {
      Map<Integer, ShardAppend> appends = new HashMap<>();
      int count = 1 + disk.random.nextInt(6);
      for (int index = 0; index < count; index++) {
        int number = nextNumber++;
        int bytes = 1 + disk.random.nextInt(disk.random.nextInt(5) == 0 ? 30_000 : 3_000);
        unknown.put(number, bytes);
        appends.put(number, disk.append(number, bytes));
      }
      for (var entry : appends.entrySet()) {
        try {
          entry.getValue().awaitDurable(Deadline.after(SimulatedDisk.minute()));
          stored.put(entry.getKey(), unknown.remove(entry.getKey()));
        } catch (IOException _) {
          // Not acknowledged: the shard stays in the list of unknown ones.
        } catch (InterruptedException unexpected) {
          throw new AssertionError(unexpected);
        }
      }
    }

    void eraseSome() throws IOException {
      List<Integer> numbers = new ArrayList<>(new TreeSet<>(stored.keySet()));
      if (numbers.isEmpty()) {
        return;
      }
      List<Integer> chosen = new ArrayList<>();
      int count = 1 + disk.random.nextInt(numbers.size());
      for (int index = 0; index < count; index++) {
        chosen.add(numbers.get(disk.random.nextInt(numbers.size())));
      }
      Set<ShardKey> keys = new HashSet<>();
      for (int number : chosen) {
        keys.add(SimulatedDisk.key(number));
        if (stored.containsKey(number)) {
          unknown.put(number, stored.remove(number));
        }
      }
      disk.store.erase(keys);
      chosen.forEach(unknown::remove);
      erased.addAll(chosen);
    }

    void rewriteOne() throws IOException {
      List<Integer> numbers = new ArrayList<>(new TreeSet<>(stored.keySet()));
      if (!numbers.isEmpty()) {
        int number = numbers.get(disk.random.nextInt(numbers.size()));
        disk.put(number, stored.get(number));
      }
      List<Integer> gone = new ArrayList<>(new TreeSet<>(erased));
      if (!gone.isEmpty() && disk.random.nextInt(3) == 0) {
        int number = gone.get(disk.random.nextInt(gone.size()));
        erased.remove(number);
        unknown.put(number, 777);
        disk.put(number, 777);
        stored.put(number, unknown.remove(number));
      }
    }

    void step() throws IOException {
      switch (disk.random.nextInt(12)) {
        case 0, 1, 2, 3, 4 -> putSome();
        case 5, 6 -> eraseSome();
        case 7 -> rewriteOne();
        case 8 -> disk.store.maintain();
        case 9, 10 -> disk.reclaimSteps(1 + disk.random.nextInt(3));
        default -> disk.store.flushIndex();
      }
    }

    void check() throws IOException {
      Set<ShardKey> listed = new HashSet<>();
      disk.store.list(Optional.empty(), 100_000).forEach(shard -> listed.add(shard.key()));
      for (var entry : stored.entrySet()) {
        assertThat(disk.get(entry.getKey(), 0, entry.getValue()))
            .as("acknowledged shard %s%s", entry.getKey(), replayHint)
            .isEqualTo(SimulatedDisk.content(entry.getKey(), entry.getValue()));
        assertThat(listed.remove(SimulatedDisk.key(entry.getKey()))).isTrue();
      }
      for (int number : erased) {
        assertThat(isMissing(number)).as("erased shard %s%s", number, replayHint).isTrue();
      }
      for (var entry : unknown.entrySet()) {
        if (!isMissing(entry.getKey())) {
          assertThat(disk.get(entry.getKey(), 0, entry.getValue()))
              .as("unacknowledged shard %s%s", entry.getKey(), replayHint)
              .isEqualTo(SimulatedDisk.content(entry.getKey(), entry.getValue()));
          listed.remove(SimulatedDisk.key(entry.getKey()));
        }
      }
      assertThat(listed).as("unexpected shards" + replayHint).isEmpty();
      assertThat(disk.count("ninebark.disk.damaged")).as("no damage" + replayHint).isZero();
    }

    private boolean isMissing(int number) throws IOException {
      try {
        disk.get(number, 0, 1);
        return false;
      } catch (ShardMissingException _) {
        return true;
      }
    }
  }

  private static int run(long seed, int crashAt, boolean losesIndex) throws IOException {
    var history = new History(seed, crashAt);
    for (int crash = 0; crash < 3; crash++) {
      history.disk.files.crashAfter(crash == 0 ? crashAt : 1 + history.disk.random.nextInt(120));
      try {
        for (int step = 0; step < 25 && !history.disk.files.isDead(); step++) {
          history.step();
        }
      } catch (IOException _) {
        assertThat(history.disk.files.isDead())
            .as("only a crash may fail an operation" + history.replayHint)
            .isTrue();
      }
      if (crash == 0 && !history.disk.files.isDead()) {
        history.check();
      }
      history.disk.crashAndOpen(losesIndex && crash != 1);
      history.check();
    }
    int operations = history.disk.files.operations();
    history.disk.reclaim();
    history.check();
    history.disk.loseIndexAndOpen();
    history.check();
    history.disk.store.close();
    return operations;
  }

  @Test
  void acknowledged_shards_survive_a_crash_at_every_operation() throws IOException {
    long seed = Seeds.choose(20_261_121L);
    for (int crashAt = 1; crashAt <= 100; crashAt += SimulatedDisk.STRIDE) {
      run(seed, crashAt, crashAt % 2 == 0);
    }
  }

  @Test
  void acknowledged_shards_survive_random_histories_with_crashes() throws IOException {
    long base = Seeds.choose();
    for (long seed = base; seed < base + SEEDS; seed++) {
      try {
        run(seed, 1 + (int) Math.floorMod(seed * 7919, 200L), seed % 3 == 0);
      } catch (IOException | AssertionError failure) {
        throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
      }
    }
  }
}
