package ninebark.storagenode.task;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import ninebark.erasure.Codec;
import ninebark.erasure.Codecs;
import ninebark.erasure.Scheme;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.stripe.PackOrderRunner;

/**
 * Runs tasks in this process, with limits for memory and for each drive.
 *
 * <p>A storage node runs them with its own disks and its {@link Peers}. A single server has all
 * disks itself. A gateway can also run them with remote disks, which then send it every byte; it
 * does that only while the storage nodes cannot do the work.
 *
 * <p>Threads: safe for any number. A task stops when its thread is interrupted.
 */
public final class TaskRunner implements DiskTasks {
  final Function<DiskId, Optional<ShardDisk>> disks;
  final Function<Scheme, Codec> codecs;
  final ParallelTasks parallel;
  final DriveBudgets drives = new DriveBudgets();
  private final PackOrderRunner packs = new PackOrderRunner();
  private final ExpectedShards expected = new ExpectedShards();

  /** The shards that a task is about to write. */
  final Set<ShardKey> writing = ConcurrentHashMap.newKeySet();

  /** The right of a batch to read, by the disk of its task. */
  final Map<DiskId, Semaphore> batchTurns = new ConcurrentHashMap<>();

  // A task waits for the steps of its peers while it holds memory. With one pool, the tasks of two
  // nodes could take all of it and wait for each other. So each level has a pool of its own.

  /**
   * For reconstructed shards until they are written: one batch is read while another is written.
   */
  final ShardMemory resultMemory =
      ShardMemory.percentOfHeap(25).atLeast(2L * DiskTask.Rebuild.MAX_BYTES + (4 << 20));

  /** For the sources of tasks that write. With the usual heap, this is room for two packs. */
  final ShardMemory writeMemory = ShardMemory.percentOfHeap(25);

  /**
   * For partial sums that wait for other nodes of this AZ. A node could ask for many that wait for
   * itself, so those that have stalled are limited too.
   */
  final ShardMemory relayMemory = ShardMemory.percentOfHeap(20).withStalledLimit();

  /** For tasks that only read the disks of this process. */
  final ShardMemory readMemory = ShardMemory.percentOfHeap(20);

  /**
   * @param disks returns the disks that this process uses itself, if they are reachable
   */
  public TaskRunner(
      Function<DiskId, Optional<ShardDisk>> disks,
      Function<Scheme, Codec> codecs,
      ParallelTasks parallel) {
    this.disks = disks;
    this.codecs = codecs;
    this.parallel = parallel;
  }

  public TaskRunner(Function<DiskId, Optional<ShardDisk>> disks) {
    this(disks, Codecs.cached(), ParallelTasks.VIRTUAL);
  }

  @Override
  public <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
      throws IOException {
    var execution =
        new Execution(this, disk, Peers.NONE, Deadline.after(task.timeout()), waitingFor);
    return run(execution, task, MemorySegment.NULL);
  }

  /**
   * Runs a task that another process has asked for.
   *
   * @param output native memory for the output of a {@link DiskTask.ForPeer} task
   */
  public <R extends DiskTask.Result> R serve(
      DiskId disk, DiskTask<R> task, Peers peers, MemorySegment output, Deadline deadline)
      throws IOException {
    return run(
        new Execution(this, disk, peers, deadline, ConcurrentHashMap.newKeySet()), task, output);
  }

  /** Returns true once for each shard that a {@link DiskTask.ExpectShard} has announced. */
  public boolean takeExpected(DiskId disk, ShardKey key) {
    return expected.take(disk, key);
  }

  private static <R extends DiskTask.Result> R run(
      Execution execution, DiskTask<R> task, MemorySegment output) throws IOException {
    try {
      DiskTask<?> any = task;
      DiskTask.Result result =
          switch (any) {
            case DiskTask.Verify verify -> new ShardChecks(execution).verify(verify);
            case DiskTask.Sign sign -> new ShardChecks(execution).sign(sign);
            case DiskTask.SignRanges sign -> new ShardChecks(execution).sign(sign);
            case DiskTask.ExpectShard(var key) -> {
              execution.runner().expected.add(execution.ownDisk(), key);
              yield new DiskTask.Expected();
            }
            case DiskTask.CountDataShards(var keys) -> new ShardChecks(execution).countData(keys);
            case DiskTask.ReadChecksums(var key) -> new ShardChecks(execution).checksums(key);
            case DiskTask.Copy copy -> new ShardCopy(execution).copy(copy);
            case DiskTask.WritePack(var order) ->
                new DiskTask.PackWritten(
                    execution
                        .runner()
                        .packs
                        .write(order, BudgetedDisk.all(execution, order.disks())));
            case DiskTask.Prefetch(var ranges) -> {
              execution.disk(execution.ownDisk()).prefetch(ranges);
              yield new DiskTask.Fetched();
            }
            case DiskTask.Fetch(var key, int offset, _) -> {
              execution.read(execution.ownDisk(), key, offset, output);
              yield new DiskTask.Fetched();
            }
            case DiskTask.Reconstruct reconstruct ->
                new Reconstruction(execution).reconstruct(reconstruct);
            case DiskTask.Rebuild(var shards) -> new BatchRebuild(execution).rebuild(shards);
            case DiskTask.ReadHeader(var key) -> execution.header(execution.ownDisk(), key);
            case DiskTask.AddUp addUp -> new Reconstruction(execution).addUp(addUp, output);
          };
      return task.resultType().cast(result);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("the task was stopped");
    }
  }
}
