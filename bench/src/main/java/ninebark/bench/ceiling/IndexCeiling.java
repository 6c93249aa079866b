package ninebark.bench.ceiling;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.bench.report.BenchResult.Ceiling;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.RaftIndex;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;

/** Limits of one index replica, called in process. */
final class IndexCeiling {
  private static final int CLIENTS = 64;
  private static final AccountId OWNER = new AccountId("bench");
  private static final ETag TAG = new ETag("d41d8cd98f00b204e9800998ecf8427e");
  private static final Duration WARM_UP = Duration.ofSeconds(6);
  private static final long CACHE_BYTES = 64L << 20;
  private static final long MEMTABLE_BYTES = 32L << 20;

  private final Path folder;
  private final Trials trials;
  private final AtomicLong next = new AtomicLong();

  IndexCeiling(Path folder, Trials trials) {
    this.folder = folder;
    this.trials = trials;
  }

  List<Ceiling> measure() throws IOException, InterruptedException {
    Files.createDirectories(folder);
    var work = Files.createTempDirectory(folder, "bench-index-");
    var panicked = new AtomicReference<Throwable>();
    try (var memory = new RocksMemory(CACHE_BYTES, MEMTABLE_BYTES);
        var index =
            RaftIndex.open(
                work,
                IndexLimits.DEFAULT,
                memory,
                InstantSource.system(),
                new SimpleMeterRegistry(),
                panicked::set)) {
      var created =
          index.submit(
              new Command.CreateBucket(new BucketName("ninebark-bench"), OWNER, "us-east-1"));
      if (!(created instanceof Reply.CreateBucket.Created(var bucket))) {
        throw new IOException("the new index rejected the bucket of the benchmark");
      }
      // The warm-up of each measurement is too short to compile this much code.
      var _ = commits(new Trials(1, WARM_UP), index, bucket.id(), CLIENTS, 300);
      var ceilings = new ArrayList<Ceiling>();
      ceilings.add(commits(trials, index, bucket.id(), 1, 300));
      ceilings.add(commits(trials, index, bucket.id(), CLIENTS, 300));
      ceilings.add(commits(trials, index, bucket.id(), CLIENTS, 4096));
      ceilings.add(lookUps(index, bucket.id(), 1));
      ceilings.add(lookUps(index, bucket.id(), CLIENTS));
      if (panicked.get() != null) {
        throw new IOException("the index stopped during the measurement", panicked.get());
      }
      return ceilings;
    } finally {
      Folders.delete(work);
    }
  }

  private Ceiling commits(Trials measured, Index index, BucketId bucket, int clients, int bytes)
      throws IOException, InterruptedException {
    var content = new Content.Inline(new byte[bytes]);
    return measured.rate(
        "index commits, " + bytes + " B inline, " + of(clients),
        "commit/s",
        clients,
        Thread.ofVirtual(),
        _ ->
            () -> {
              var reply =
                  index.submit(
                      new Command.PutObject(
                          bucket,
                          key(next.getAndIncrement()),
                          new NewObject(
                              TAG, bytes, "STANDARD", OWNER, List.of(), List.of(), content),
                          new Precondition.None()));
              if (!(reply instanceof Reply.PutObject.Stored)) {
                throw new IOException("commit rejected: " + reply);
              }
            });
  }

  private Ceiling lookUps(Index index, BucketId bucket, int clients)
      throws IOException, InterruptedException {
    var at = new AtomicLong();
    return trials.rate(
        "index look-ups, " + of(clients),
        "look-up/s",
        clients,
        Thread.ofVirtual(),
        _ ->
            () -> {
              long number = at.getAndAdd(7919) % next.get();
              if (index.query(new Query.HeadObject(bucket, key(number))).hit().isEmpty()) {
                throw new IOException("committed key not found: " + key(number));
              }
            });
  }

  private static ObjectKey key(long number) {
    return new ObjectKey("bench/" + Long.toHexString(number * 0x9E3779B97F4A7C15L));
  }

  private static String of(int clients) {
    return clients + (clients == 1 ? " client" : " clients");
  }
}
