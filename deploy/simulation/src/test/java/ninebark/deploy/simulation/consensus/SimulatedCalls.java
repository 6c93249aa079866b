package ninebark.deploy.simulation.consensus;

import java.io.FileDescriptor;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.CopyOption;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import ninebark.deploy.simulation.SimulatedEdge;
import ninebark.deploy.simulation.Violation;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.BatchLogger;
import org.apache.ratis.util.ConcurrentUtils;
import org.apache.ratis.util.JmxRegister;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.TimeoutExecutor;
import org.apache.ratis.util.function.CheckedRunnable;
import org.slf4j.Logger;

/**
 * The methods that Ratis and the index call instead of those that reach threads, sockets and
 * drives. {@link ExplorerAgent} finds them by their annotation.
 */
public final class SimulatedCalls {
  /** Replaces the method of this class with the same signature. Its receiver comes first. */
  @interface Replaces {
    Class<?> value();
  }

  /** The settings of the gRPC builder that a thread is using. */
  private static final ThreadLocal<Integer> PORT = new ThreadLocal<>();

  private static final ThreadLocal<List<ServerServiceDefinition>> SERVICES = new ThreadLocal<>();

  private static Schedule schedule;

  private SimulatedCalls() {}

  static void enter(Schedule begun) {
    schedule = begun;
  }

  public static void preempt(String point, boolean isBeforeLock) {
    if (Thread.currentThread().isVirtual()) {
      schedule.preemptions.pass(point, isBeforeLock);
    }
  }

  /** Returns the executor of futures that name none. */
  public static Executor commonPool() {
    return Thread::startVirtualThread;
  }

  /** Ends the schedule, even if the caller's exception is caught. */
  public static Violation fail(String finding) {
    return schedule.fail(finding);
  }

  @Replaces(Thread.class)
  public static void join(Thread thread) throws InterruptedException {
    SimulatedThread.workerOf(thread).join();
  }

  @Replaces(Thread.class)
  public static boolean isAlive(Thread thread) {
    return SimulatedThread.workerOf(thread).isAlive();
  }

  @Replaces(ConcurrentUtils.class)
  public static ThreadFactory newThreadFactory(String name) {
    return SimulatedEdge.ofPlatform().name(name).factory();
  }

  @Replaces(ConcurrentUtils.class)
  public static ExecutorService newSingleThreadExecutor(String name) {
    return Executors.newFixedThreadPool(1, newThreadFactory(name));
  }

  @Replaces(Executors.class)
  public static ExecutorService newFixedThreadPool(int size, ThreadFactory threads) {
    return Executors.newFixedThreadPool(
        size, newThreadFactory(schedule == null ? "pool" : schedule.machine() + "-pool"));
  }

  @Replaces(CompletableFuture.class)
  public static Executor delayedExecutor(long delay, TimeUnit unit) {
    return schedule == null
        ? SimulatedEdge.delayedExecutor(delay, unit, Runnable::run)
        : task -> schedule.later(Duration.ofNanos(unit.toNanos(delay)), task);
  }

  @Replaces(CompletableFuture.class)
  public static CompletableFuture<?> orTimeout(
      CompletableFuture<?> future, long delay, TimeUnit unit) {
    delayedExecutor(delay, unit)
        .execute(() -> future.completeExceptionally(new TimeoutException()));
    return future;
  }

  @Replaces(TimeoutExecutor.class)
  public static void onTimeout(
      TimeoutExecutor timer,
      TimeDuration delay,
      CheckedRunnable<?> task,
      Logger log,
      Supplier<String> message) {
    delayedExecutor(delay.getDuration(), delay.getUnit())
        .execute(() -> {
          try {
            task.run();
          } catch (Throwable failure) {
            log.error(message.get(), failure);
          }
        });
  }

  /** A leader polls without waiting until the next millisecond has begun. */
  @Replaces(AwaitForSignal.class)
  public static boolean await(AwaitForSignal signal, long time, TimeUnit unit)
      throws InterruptedException {
    return signal.await(Math.max(1, time), unit);
  }

  /** Clients without a leader retry less often, because that would take most of the CPU time. */
  @Replaces(Thread.class)
  public static void sleep(long millis) throws InterruptedException {
    Thread.sleep(Math.max(millis, 200));
  }

  @Replaces(Thread.class)
  public static void sleep(Duration time) throws InterruptedException {
    sleep(time.toMillis());
  }

  /** The wording of messages would take a tenth of the CPU time. */
  @Replaces(Failures.class)
  public static String describe(Throwable failure) {
    return failure + (failure.getCause() == null ? "" : ": " + describe(failure.getCause()));
  }

  /** Ratis batches its messages in a static map, which would connect the processes. */
  @Replaces(BatchLogger.class)
  public static void print(
      BatchLogger.Key key,
      Object name,
      Consumer<String> message,
      TimeDuration time,
      boolean isBatched) {
    message.accept("");
  }

  @Replaces(JmxRegister.class)
  public static javax.management.ObjectName tryRegister(String name, Object bean) {
    return null;
  }

  @Replaces(MetricRegistries.class)
  public static RatisMetricRegistry create(MetricRegistries all, MetricRegistryInfo info) {
    return new NoMetrics(info);
  }

  @Replaces(StateMachine.class)
  public static void initialize(
      StateMachine rows, RaftServer server, RaftGroupId group, RaftStorage storage)
      throws IOException {
    schedule.machine().replicas.put(group.getUuid(), server.getDivision(group));
    schedule.invariants(group.getUuid()).starting(schedule.machine());
    rows.initialize(server, group, storage);
  }

  @Replaces(StateMachine.class)
  public static CompletableFuture<Message> applyTransaction(
      StateMachine rows, TransactionContext entry) {
    applying(rows, entry.getLogEntry());
    return rows.applyTransaction(entry);
  }

  @Replaces(SegmentedRaftLogOutputStream.class)
  public static void write(SegmentedRaftLogOutputStream file, LogEntryProto entry)
      throws IOException {
    var machine = schedule.machine();
    machine.highestIndex = Math.max(machine.highestIndex, entry.getIndex());
    file.write(entry);
  }

  @Replaces(HostedGroups.class)
  public static void serve(HostedGroups groups, RaftGroupId group) throws IOException {
    schedule.invariants(group.getUuid()).started(schedule.machine());
    groups.serve(group);
    schedule.machine().groups = Optional.of(groups);
    schedule.faults.notice(Nemesis.Moment.START, schedule.machine());
  }

  @Replaces(RaftServerConfigKeys.Log.Appender.class)
  public static int bufferElementLimit(RaftProperties properties) {
    return schedule.entriesPerRequest;
  }

  @Replaces(StateMachine.EventApi.class)
  public static void notifyTermIndexUpdated(StateMachine.EventApi rows, long term, long index) {
    applying(rows, LogEntryProto.newBuilder().setTerm(term).setIndex(index).build());
    rows.notifyTermIndexUpdated(term, index);
  }

  private static void applying(Object rows, LogEntryProto entry) {
    schedule
        .invariants(((BaseStateMachine) rows).getGroupId().getUuid())
        .applying(schedule.machine(), entry);
  }

  @Replaces(NettyChannelBuilder.class)
  public static NettyChannelBuilder forTarget(String address) {
    PORT.set(Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)));
    return NettyChannelBuilder.forTarget(address);
  }

  @Replaces(NettyChannelBuilder.class)
  public static ManagedChannel build(NettyChannelBuilder builder) {
    return schedule.network.channel(schedule.machineAt(PORT.get()));
  }

  @Replaces(NettyServerBuilder.class)
  public static NettyServerBuilder forAddress(SocketAddress address) {
    SERVICES.set(new ArrayList<>());
    return NettyServerBuilder.forAddress(address);
  }

  @Replaces(NettyServerBuilder.class)
  public static ServerBuilder<?> addService(
      NettyServerBuilder builder, ServerServiceDefinition service) {
    SERVICES.get().add(service);
    return builder;
  }

  @Replaces(NettyServerBuilder.class)
  public static Server build(NettyServerBuilder builder) {
    return schedule.network.server(SERVICES.get());
  }

  @Replaces(FileChannel.class)
  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return drive().opened(file, FileChannel.open(file, options));
  }

  @Replaces(FileChannel.class)
  public static FileChannel open(
      Path file, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return drive().opened(file, FileChannel.open(file, options, attributes));
  }

  @Replaces(FileChannel.class)
  public static int write(FileChannel channel, ByteBuffer bytes) throws IOException {
    return drive().write(channel, bytes);
  }

  @Replaces(FileChannel.class)
  public static void force(FileChannel channel, boolean withMetadata) throws IOException {
    drive().fsync(channel, withMetadata);
  }

  @Replaces(FileChannel.class)
  public static FileChannel truncate(FileChannel channel, long size) throws IOException {
    drive().access();
    return channel.truncate(size);
  }

  @Replaces(StateMachine.DataApi.class)
  public static CompletableFuture<Void> truncate(StateMachine.DataApi rows, long index) {
    schedule.count("truncations");
    schedule.faults.notice(Nemesis.Moment.TRUNCATION, schedule.machine());
    return rows.truncate(index);
  }

  /** A killed process would keep its locks, because they belong to the JVM. */
  @Replaces(FileChannel.class)
  public static FileLock tryLock(FileChannel channel) throws IOException {
    return drive().opened(Path.of("lock"), channel).tryLock();
  }

  @Replaces(RandomAccessFile.class)
  public static FileDescriptor getFD(RandomAccessFile file) throws IOException {
    drive().fsync(file);
    return file.getFD();
  }

  @Replaces(FileDescriptor.class)
  public static void sync(FileDescriptor file) {}

  @Replaces(Files.class)
  public static Path move(Path from, Path to, CopyOption... options) throws IOException {
    return drive().move(from, to, options);
  }

  @Replaces(Files.class)
  public static void delete(Path file) throws IOException {
    Files.delete(file);
    drive().forget(file);
    if (Drive.isLog(file)) {
      schedule.faults.notice(Nemesis.Moment.PURGE, schedule.machine());
    }
  }

  /** No fault damages fsynced bytes, so a crash must never look like damage. */
  @Replaces(Logger.class)
  public static void error(Logger log, String message, Throwable cause) {
    if (cause instanceof DamagedIndexException) {
      throw fail(schedule.machine() + " finds damage: " + describe(cause));
    }
    log.error(message, cause);
  }

  /** With large entries, a leader soon purges those that a follower still needs. */
  @Replaces(Folders.class)
  public static long fileBytes(Path folder) {
    return schedule.entriesPerRequest <= 2 ? 16 << 20 : Folders.fileBytes(folder);
  }

  @Replaces(FileStore.class)
  public static long getUsableSpace(FileStore device) {
    return drive().freeBytes();
  }

  public static void fsyncRows() {
    drive().fsyncNames();
  }

  private static Drive drive() {
    return schedule.machine().drive;
  }
}
