package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.HostileCommands;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.IndexStateMachine.Outcome.Evaluated;
import ninebark.storagenode.Deadline;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No command stops the state machine, whatever its values are. */
class HostileCommandsTest {
  private static final Path GOLDEN = Path.of("src/test/resources/golden/hostile-commands.txt");
  private static final BucketId LOCKED = new BucketId(1);
  private static final int COMMANDS_PER_HISTORY = 100;

  /** A replica with two buckets, each with the object "a". */
  private static final class Replica {
    private final MemoryRows rows;
    private long sequence;

    Replica(Replica original) {
      rows = original.rows.copy();
      sequence = original.sequence;
    }

    Replica() {
      rows = new MemoryRows();
      apply(HostileCommands.buckets());
      apply(List.of(HostileCommands.put(LOCKED, "a"), HostileCommands.put(new BucketId(2), "a")));
    }

    EntryFormat.Entry entry(List<? extends Command<?>> commands) {
      var envelope =
          new EntryFormat.Envelope(new UUID(1, 1), ++sequence, sequence - 1, 1_767_225_600_000L);
      return EntryFormat.decode(
          EntryFormat.encode(envelope, commands.stream().map(CommandFormat::encode).toList()));
    }

    Evaluated apply(List<? extends Command<?>> commands) {
      var outcome = (Evaluated) IndexStateMachine.evaluate(entry(commands), rows);
      rows.write(outcome.changes());
      return outcome;
    }

    <R> R query(Query<R> query) {
      return new QueryEvaluator(rows).evaluate(query);
    }

    /** Returns a digest of all rows but those that each entry or each failure writes. */
    String contents() {
      var copy = rows.copy();
      var without = new Draft(copy);
      without.delete(Family.SYSTEM, RowKeys.FAILED);
      without.delete(Family.SYSTEM, RowKeys.submitter(new UUID(1, 1)));
      without.delete(Family.SYSTEM, RowKeys.replies(new UUID(1, 1), sequence));
      copy.write(without);
      return StateHash.of(copy);
    }
  }

  @Test
  void a_command_that_throws_has_no_effect_and_the_others_of_its_entry_are_applied() {
    var before = HostileCommands.put(LOCKED, "before");
    var after = HostileCommands.put(LOCKED, "after");
    var expected = new Replica();
    var replies = expected.apply(List.of(before, after)).replies();

    var replica = new Replica();
    var outcome = replica.apply(List.of(before, HostileCommands.overflow(LOCKED, "a"), after));

    assertThat(outcome.replies())
        .containsExactly(replies.getFirst(), new Reply.Failed(), replies.getLast());
    assertThat(outcome.failures())
        .singleElement()
        .returns("SetRetention", IndexStateMachine.Failure::step);
    assertThat(replica.contents()).isEqualTo(expected.contents());
    assertThat(replica.query(new Query.ReadFailedCommands()).count()).isOne();
  }

  @Test
  void a_retried_entry_gets_the_same_failure_and_counts_once() {
    var replica = new Replica();
    var entry = replica.entry(List.of(HostileCommands.overflow(LOCKED, "a")));
    for (int attempt = 0; attempt < 2; attempt++) {
      var outcome = (Evaluated) IndexStateMachine.evaluate(entry, replica.rows);
      replica.rows.write(outcome.changes());
      assertThat(outcome.replies()).containsExactly(new Reply.Failed());
    }
    assertThat(replica.query(new Query.ReadFailedCommands()).count()).isOne();
  }

  @Test
  void a_row_with_a_wrong_checksum_stops_the_replica() {
    var replica = new Replica();
    replica.apply(List.of(HostileCommands.put(LOCKED, "b")));
    var key = RowKeys.object(LOCKED, new ObjectKey("a"));
    replica.rows.get(Family.OBJECTS, key).orElseThrow()[5] ^= 1;
    var put = HostileCommands.put(LOCKED, "a");
    assertThatThrownBy(() -> replica.apply(List.of(put))).isInstanceOf(DamagedRowException.class);
    assertThatThrownBy(() -> replica.apply(List.of(HostileCommands.overflow(LOCKED, "b"), put)))
        .as("also after a command that fails on all replicas")
        .isInstanceOf(DamagedRowException.class);
  }

  @Test
  void a_failing_disk_stops_the_replica() {
    var replica = new Replica();
    var failing =
        new Rows() {
          @Override
          public Optional<byte[]> get(Family family, byte[] key) {
            if (family == Family.OBJECTS) {
              throw new UncheckedIOException(new IOException("input/output error"));
            }
            return replica.rows.get(family, key);
          }

          @Override
          public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
            return replica.rows.last(family, atMost, atLeast);
          }

          @Override
          public Cursor scan(Family family, byte[] from, byte[] until) {
            return replica.rows.scan(family, from, until);
          }
        };
    var entry = replica.entry(List.of(HostileCommands.put(LOCKED, "a")));
    assertThatThrownBy(() -> IndexStateMachine.evaluate(entry, failing))
        .isInstanceOf(UncheckedIOException.class);
  }

  @Test
  void random_commands_with_extreme_values_never_stop_it() {
    int failed = 0;
    for (long seed = 0; seed < Integer.getInteger("ninebark.seeds", 20); seed++) {
      failed += check(seed);
    }
    assertThat(failed).as("commands that threw").isPositive();
  }

  @Test
  @Tag("soak")
  void nor_do_those_of_new_seeds() {
    var end = Deadline.after(Duration.ofMinutes(Long.getLong("ninebark.minutes", 2)));
    while (!end.left().isZero()) {
      var _ = check(ThreadLocalRandom.current().nextLong());
    }
  }

  /** Applies one history, and returns the number of its commands that failed. */
  private static int check(long seed) {
    var commands = new HostileCommands(seed);
    var replica = new Replica();
    int failed = 0;
    for (int step = 0; step < COMMANDS_PER_HISTORY; step++) {
      var idle = new Replica(replica);
      var command = commands.next();
      try {
        if (replica.apply(List.of(command)).replies().getFirst() instanceof Reply.Failed) {
          failed++;
          idle.apply(List.of());
          assertThat(replica.contents()).isEqualTo(idle.contents());
        }
      } catch (RuntimeException | AssertionError fault) {
        throw new AssertionError("seed %d, command %d: %s".formatted(seed, step, command), fault);
      }
    }
    return failed;
  }

  /**
   * A build that applies what another build fails to apply would diverge from it in one cluster.
   * {@code -Dninebark.golden=add} adds histories to the golden file.
   */
  @Test
  void the_same_commands_fail_as_in_earlier_builds() throws IOException {
    if ("add".equals(System.getProperty("ninebark.golden"))) {
      var lines = new LinkedHashSet<>(Files.readAllLines(GOLDEN));
      lines.addAll(outcomes(historiesWithFailures()));
      Files.write(GOLDEN, lines);
    }
    var golden = Files.readAllLines(GOLDEN);
    var histories = new ArrayList<List<Command<?>>>();
    for (var line : golden) {
      var encoded = Stream.of(line.split(" ", -1)).skip(1).map(Base64.getDecoder()::decode);
      histories.add(encoded.<Command<?>>map(CommandFormat::decode).toList());
    }
    assertThat(outcomes(histories))
        .as("refuse the value where it enters, or change the outcome only at a new feature level")
        .isEqualTo(golden);
  }

  /** Returns a line for each history: "+" or "!" for each outcome, then the commands. */
  private static List<String> outcomes(List<List<Command<?>>> histories) {
    var lines = new ArrayList<String>();
    for (var history : histories) {
      var replica = new Replica();
      var replies = MemoryIndex.untilFinished(history, left -> replica.apply(left).replies());
      lines.add(
          replies.stream()
                  .map(reply -> reply instanceof Reply.Failed ? "!" : "+")
                  .collect(Collectors.joining())
              + history.stream()
                  .map(each -> " " + Base64.getEncoder().encodeToString(CommandFormat.encode(each)))
                  .collect(Collectors.joining()));
    }
    return lines;
  }

  /** Returns one short history for each kind of command and exception that was seen. */
  private static List<List<Command<?>>> historiesWithFailures() {
    var byKind = new TreeMap<String, List<Command<?>>>();
    var commands = new HostileCommands(0);
    for (int attempt = 0; attempt < 30_000; attempt++) {
      var history = List.<Command<?>>of(commands.next(), commands.next());
      if (history.stream().allMatch(each -> CommandFormat.encode(each).length < 400)) {
        for (var failure : new Replica().apply(history).failures()) {
          byKind.putIfAbsent(failure.step() + failure.cause().getClass(), history);
        }
      }
    }
    return List.copyOf(byKind.values());
  }
}
