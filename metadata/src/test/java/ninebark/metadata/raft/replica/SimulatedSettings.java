package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import ninebark.metadata.Command;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.Family;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The settings as the leaders of partitions read them: from a replica of the root partition on
 * their server. An entry is acknowledged when a majority of the servers has it in its log, and the
 * others receive it later. Each applies it at any time after that. Threads: one.
 */
public final class SimulatedSettings {
  private static final int SERVERS = 3;

  private record LoggedEntry(TermIndex position, boolean mayChangeSettings) {}

  /** The acknowledged entries, and the rows after each of them. */
  private final List<LoggedEntry> entries = new ArrayList<>();

  private final List<MemoryRows> states = new ArrayList<>();
  private final List<Server> servers = new ArrayList<>();
  private final Random random;
  private long term = 1;

  /** Other requests, which run while a majority is asked. */
  public RegisterLoad.Work meanwhile = () -> {};

  public int currentCount;
  public int outdatedCount;

  public SimulatedSettings(Random random) {
    this.random = random;
    for (int i = 0; i < SERVERS; i++) {
      servers.add(new Server());
    }
  }

  private static final class Server implements SettingsLog.Entries {
    private final SettingsLog settings =
        new SettingsLog(
            this,
            () -> {
              throw new AssertionError("the voters never change here");
            },
            true);

    private List<LoggedEntry> log = new ArrayList<>();
    private int appliedCount;

    @Override
    public long end() {
      return log.size();
    }

    @Override
    public Optional<TermIndex> find(long index) {
      return index >= 0 && index < log.size()
          ? Optional.of(log.get((int) index).position)
          : Optional.empty();
    }

    @Override
    public boolean mayChangeSettings(long index) {
      return log.get((int) index).mayChangeSettings;
    }
  }

  /** Adds an entry of the root partition, which has these rows after it. */
  public void add(List<? extends Command<?>> commands, MemoryRows rows) {
    if (random.nextInt(4) == 0) {
      // A leader fails before a majority has its last entries, which others replace.
      var failed = servers.get(random.nextInt(SERVERS));
      failed.log = new ArrayList<>(entries);
      for (int i = random.nextInt(3); i >= 0; i--) {
        failed.log.add(
            new LoggedEntry(TermIndex.valueOf(term, failed.log.size()), random.nextBoolean()));
      }
      var _ = failed.settings.newestChange();
      term++;
    }
    boolean mayChange = mayChangeSettings(commands);
    boolean changes = states.isEmpty() || !settings(states.getLast()).equals(settings(rows));
    assertThat(mayChange || states.isEmpty() || !changes).as("recognized: %s", commands).isTrue();
    entries.add(new LoggedEntry(TermIndex.valueOf(term, entries.size()), mayChange));
    states.add(changes ? rows.copy() : states.getLast());
    int missing = random.nextInt(SERVERS + 1);
    for (int i = 0; i < SERVERS; i++) {
      var server = servers.get(i);
      if (i != missing) {
        server.log = new ArrayList<>(entries);
        if (random.nextInt(3) > 0) {
          server.appliedCount = entries.size();
        }
      }
    }
  }

  private static boolean mayChangeSettings(List<? extends Command<?>> commands) {
    var envelope = new EntryFormat.Envelope(new UUID(0, 0), 1, 0, 0);
    var encoded = commands.stream().map(CommandFormat::encode).toList();
    return EntryFormat.mayChangeSettings(ByteBuffer.wrap(EntryFormat.encode(envelope, encoded)));
  }

  private static List<ByteBuffer> settings(MemoryRows rows) {
    var all = new ArrayList<ByteBuffer>();
    for (var row : rows.all(Family.BUCKETS, new byte[0])) {
      all.add(ByteBuffer.wrap(row.key()));
      all.add(ByteBuffer.wrap(row.value()));
    }
    return all;
  }

  /** Returns the rows on the server of a leader, unless they may lack acknowledged settings. */
  public Optional<MemoryRows> ofServer() throws IOException {
    int at = random.nextInt(SERVERS);
    var own = servers.get(at);
    var other = servers.get((at + 1 + random.nextInt(SERVERS - 1)) % SERVERS);
    long appliedIndex = own.appliedCount - 1;
    boolean isLate = random.nextBoolean();
    run(isLate ? () -> {} : meanwhile);
    long newestOfOthers = other.settings.newestChange();
    run(isLate ? meanwhile : () -> {});
    if (!own.settings.isCurrent(appliedIndex, newestOfOthers)) {
      outdatedCount++;
      return Optional.empty();
    }
    currentCount++;
    return Optional.of(states.get(own.appliedCount - 1));
  }

  private static void run(RegisterLoad.Work work) throws IOException {
    try {
      work.run();
    } catch (InterruptedException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
