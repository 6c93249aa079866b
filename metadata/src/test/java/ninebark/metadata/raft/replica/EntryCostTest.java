package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.raft.IndexLimits;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the messages, writes and fsyncs that three replicas need for each entry. */
@Tag("gate")
class EntryCostTest {
  private static final int ENTRIES = 300;

  /** Heartbeats and the probes of the drives follow the clock instead of the entries. */
  private static final int PERIODIC_PER_SECOND = 25;

  private static final String SYNC = "jdk.FileForce";
  private static final String WRITE = "jdk.FileWrite";

  @TempDir Path folder;

  private final Map<String, Long> counts = new ConcurrentSkipListMap<>();

  @Test
  void an_entry_takes_one_message_to_each_follower_and_two_writes_and_one_fsync_on_each_replica()
      throws Exception {
    long periodic;
    var events = folder.resolve("files.jfr");
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var recording = new Recording()) {
      recording.enable(SYNC).withoutThreshold().withoutStackTrace();
      recording.enable(WRITE).withoutThreshold().withoutStackTrace();
      recording.start();
      group.startAll();
      var follower = group.replica(group.follower());
      var start = Instant.now();
      countMessages();
      for (int number = 0; number < ENTRIES; number++) {
        follower.submit(
            new Command.CreateBucket(
                new BucketName("bucket-" + number), new AccountId("owner"), "us-east-1"));
      }
      CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
      recording.stop();
      periodic = PERIODIC_PER_SECOND * (start.until(Instant.now()).toSeconds() + 1);
      recording.dump(events);
      countFileOperations(events, start);
    }

    IO.println(counts + " for " + ENTRIES + " entries; periodic: at most " + periodic);
    // A follower that lags gets several entries at once, so only a majority sets the lower limits.
    assertThat(total("message")).isBetween((long) ENTRIES, 2 * ENTRIES + periodic);
    assertThat(total(SYNC)).isBetween(2L * ENTRIES, 3 * ENTRIES + periodic);
    assertThat(total(WRITE)).isBetween(2L * ENTRIES, 6 * ENTRIES + periodic);
  }

  private void countMessages() {
    CodeInjectionForTesting.put(
        GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
        (_, _, arguments) -> {
          if (arguments[0] instanceof AppendEntriesRequestProto request) {
            counts.merge(
                "message " + (request.getEntriesCount() > 0 ? "with entries" : "as heartbeat"),
                1L,
                Long::sum);
          }
          return true;
        });
  }

  private void countFileOperations(Path events, Instant start) throws IOException {
    for (var event : RecordingFile.readAllEvents(events)) {
      var file = Path.of(String.valueOf(event.getString("path")));
      if (file.startsWith(folder) && event.getStartTime().isAfter(start)) {
        counts.merge(event.getEventType().getName() + " " + file.getFileName(), 1L, Long::sum);
      }
    }
  }

  private long total(String kind) {
    return counts.keySet().stream()
        .filter(name -> name.startsWith(kind))
        .mapToLong(counts::get)
        .sum();
  }
}
