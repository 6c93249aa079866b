package ninebark.bench.load;

import io.netty.channel.EventLoop;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import ninebark.bench.client.ClientConnection;
import ninebark.bench.client.Outcome;
import ninebark.bench.client.RequestWriter;
import ninebark.bench.client.Transport;
import ninebark.bench.report.BenchResult;

/**
 * One load test: workers with one connection each follow their scripts for some time.
 *
 * <p>Threads: {@link #execute} blocks its caller; each worker, pacer and recorder belongs to one
 * event loop.
 */
final class LoadRun {
  /**
   * The settings of a run.
   *
   * @param rate requests per second of an open loop: they are scheduled regardless of the
   *     responses, and latency counts from the scheduled start. Otherwise a stalled server would
   *     hide the delay of all requests that were due in the meantime (coordinated omission). If
   *     empty, each worker sends its next request after the previous response (closed loop).
   * @param warmUp duration of the load before the measurement
   * @param duration duration of the measurement; if empty, the run ends with its count or its
   *     scripts
   * @param count number of requests to measure; unlimited if zero
   * @param timeout timeout of one request
   * @param servers the processes whose CPU time is reported beside the client's
   */
  record Settings(
      int workers,
      Optional<Double> rate,
      Duration warmUp,
      Optional<Duration> duration,
      long count,
      Duration timeout,
      List<ProcessHandle> servers) {}

  record Ended(BenchResult.Run run, Optional<String> corruption, Optional<String> abortReason) {}

  /**
   * The progress of a run, for display: first of the warm-up, then of the measurement, each from 0.
   */
  record Progress(
      boolean warmingUp, double seconds, double share, long count, long bytes, long errors) {}

  /** The totals of all workers at one point in time. */
  private record Sums(long nanos, long count, long bytes, long errors) {}

  private static final Duration BACK_OFF = Duration.ofMillis(20);
  private static final Duration GIVE_UP_AFTER = Duration.ofSeconds(10);
  private static final long WATCH_MILLIS = 200;
  private static final long FAR_NANOS = Long.MAX_VALUE / 4;

  private final Settings settings;
  private final Transport transport;
  private final RequestWriter writer;
  private final IntFunction<Script> scripts;

  private final LongAdder done = new LongAdder();
  private final LongAdder doneBytes = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final AtomicLong tokens;
  private final CountDownLatch running;
  private final ConcurrentHashMap<EventLoop, Long> cpuNanos = new ConcurrentHashMap<>();

  private volatile boolean stopped;
  private volatile String lastFailure = "";
  private volatile Map<Long, Double> serverCpu = Map.of();
  private final long startNanos;
  private final long fromNanos;
  private final long untilNanos;

  private LoadRun(
      Settings settings, Transport transport, RequestWriter writer, IntFunction<Script> scripts) {
    this.settings = settings;
    this.transport = transport;
    this.writer = writer;
    this.scripts = scripts;
    this.tokens = new AtomicLong(settings.count());
    this.running = new CountDownLatch(settings.workers());
    this.startNanos = System.nanoTime();
    this.fromNanos = startNanos + settings.warmUp().toNanos();
    this.untilNanos = fromNanos + settings.duration().map(Duration::toNanos).orElse(FAR_NANOS);
  }

  static Ended execute(
      Settings settings,
      Transport transport,
      RequestWriter writer,
      IntFunction<Script> scripts,
      Consumer<Progress> watcher)
      throws InterruptedException {
    return new LoadRun(settings, transport, writer, scripts).run(watcher);
  }

  private Ended run(Consumer<Progress> watcher) throws InterruptedException {
    var startedAt = Instant.now().plus(settings.warmUp());
    var loops = transport.loops();
    var recorders = new ArrayList<Recorder>();
    var pacers = new ArrayList<Pacer>();
    for (int i = 0; i < loops.size(); i++) {
      recorders.add(new Recorder(fromNanos));
      pacers.add(new Pacer(loops.get(i), i, loops.size(), recorders.get(i)));
    }
    var workers = new ArrayList<Worker>();
    for (int i = 0; i < settings.workers(); i++) {
      int loop = i % loops.size();
      workers.add(
          new Worker(scripts.apply(i), loops.get(loop), recorders.get(loop), pacers.get(loop)));
    }
    for (var loop : loops) {
      var _ = loop.schedule(this::startCpu, fromNanos - startNanos, TimeUnit.NANOSECONDS);
    }
    for (var worker : workers) {
      worker.loop.execute(() -> worker.ready(startNanos));
    }
    var abortReason = watch(watcher, workers);
    long endNanos = Math.min(System.nanoTime(), untilNanos);
    double cpuSeconds = stopCpu(loops);
    var serverCpuSeconds = new TreeMap<>(serverCpu());
    serverCpuSeconds.replaceAll((pid, now) -> now - serverCpu.getOrDefault(pid, now));
    long missed = 0;
    for (var pacer : pacers) {
      missed += onLoop(pacer.loop, () -> pacer.missed(endNanos));
    }
    var whole = new Recorder(fromNanos);
    recorders.forEach(whole::merge);
    double seconds = Math.max(1e-6, (endNanos - fromNanos) / 1e9);
    for (var worker : workers) {
      worker.loop.execute(worker.connection::close);
    }
    return new Ended(
        whole.report(startedAt.toString(), seconds, cpuSeconds, serverCpuSeconds, missed),
        whole.corruption(),
        abortReason);
  }

  /**
   * Blocks until all workers have finished, or all requests have failed for {@link #GIVE_UP_AFTER}.
   */
  private Optional<String> watch(Consumer<Progress> watcher, List<Worker> workers)
      throws InterruptedException {
    Optional<String> abortReason = Optional.empty();
    var begun = sums();
    var succeeded = begun;
    while (!running.await(WATCH_MILLIS, TimeUnit.MILLISECONDS)) {
      var now = sums();
      long oldest = now.nanos - settings.timeout().toNanos();
      for (var worker : workers) {
        worker.loop.execute(() -> worker.connection.expire(oldest));
      }
      if (now.count > succeeded.count) {
        succeeded = now;
      } else if (now.nanos - succeeded.nanos > GIVE_UP_AFTER.toNanos()
          && now.errors > succeeded.errors) {
        stopped = true;
        abortReason = Optional.of(lastFailure);
      }
      if (begun.nanos - fromNanos < 0 && now.nanos - fromNanos >= 0) {
        begun = now;
      }
      watcher.accept(progress(begun, now));
    }
    if (!lastFailure.isEmpty() && done.sum() == 0) {
      abortReason = Optional.of(lastFailure);
    }
    return abortReason;
  }

  private Progress progress(Sums begun, Sums now) {
    boolean warmingUp = now.nanos - fromNanos < 0;
    double seconds = (now.nanos - begun.nanos) / 1e9;
    return new Progress(
        warmingUp,
        seconds,
        Math.clamp(warmingUp ? seconds / seconds(settings.warmUp()) : measuredShare(seconds), 0, 1),
        now.count - begun.count,
        now.bytes - begun.bytes,
        now.errors - begun.errors);
  }

  private double measuredShare(double seconds) {
    double byTime = settings.duration().map(whole -> seconds / seconds(whole)).orElse(0.0);
    double byCount =
        settings.count() > 0
            ? (settings.count() - (double) Math.max(0, tokens.get())) / settings.count()
            : 0;
    return Math.max(byTime, byCount);
  }

  private static double seconds(Duration duration) {
    return duration.toNanos() / 1e9;
  }

  private Sums sums() {
    return new Sums(System.nanoTime(), done.sum(), doneBytes.sum(), failed.sum());
  }

  /** Returns the CPU seconds of each server process since its start. */
  private Map<Long, Double> serverCpu() {
    var seconds = new HashMap<Long, Double>();
    for (var server : settings.servers()) {
      server.info().totalCpuDuration().ifPresent(used -> seconds.put(server.pid(), seconds(used)));
    }
    return seconds;
  }

  private void startCpu() {
    serverCpu = serverCpu();
    for (var loop : transport.loops()) {
      if (loop.inEventLoop()) {
        cpuNanos.put(loop, threadCpuNanos());
      }
    }
  }

  private double stopCpu(List<EventLoop> loops) throws InterruptedException {
    long nanos = 0;
    for (var loop : loops) {
      nanos += onLoop(loop, LoadRun::threadCpuNanos) - cpuNanos.getOrDefault(loop, 0L);
    }
    return nanos / 1e9;
  }

  private static long threadCpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  private static long onLoop(EventLoop loop, Callable<Long> task) throws InterruptedException {
    var answer = loop.submit(task).await();
    return answer.isSuccess() ? answer.getNow() : 0;
  }

  private boolean over(long now) {
    return stopped || now - untilNanos >= 0;
  }

  /** One client: a connection, a script and the current request. */
  private final class Worker implements Consumer<Outcome> {
    private final Script script;
    private final EventLoop loop;
    private final Recorder recorder;
    private final Pacer pacer;
    private final ClientConnection connection;
    private Optional<LoadStep> current = Optional.empty();
    private long intendedNanos;

    Worker(Script script, EventLoop loop, Recorder recorder, Pacer pacer) {
      this.script = script;
      this.loop = loop;
      this.recorder = recorder;
      this.pacer = pacer;
      this.connection = transport.connection(loop, writer, this);
    }

    void ready(long now) {
      if (settings.rate().isPresent()) {
        pacer.idle(this);
      } else {
        begin(now, now);
      }
    }

    void begin(long intended, long now) {
      if (over(now) || !mayCount(now)) {
        retire();
        return;
      }
      var step = script.next();
      if (step.isEmpty()) {
        retire();
        return;
      }
      current = step;
      intendedNanos = intended;
      connection.send(step.get().request());
    }

    private boolean mayCount(long now) {
      return settings.count() == 0 || now - fromNanos < 0 || tokens.getAndDecrement() > 0;
    }

    private void retire() {
      running.countDown();
    }

    @Override
    public void accept(Outcome outcome) {
      long now = System.nanoTime();
      var step = current.orElseThrow();
      current = Optional.empty();
      var result = step.evaluate(outcome);
      recorder.record(step.operation(), intendedNanos, now, untilNanos, result);
      if (result instanceof Result.Done(long bytes, _)) {
        done.increment();
        doneBytes.add(bytes);
        ready(now);
        return;
      }
      failed.increment();
      lastFailure =
          switch (result) {
            case Result.Failed(var code, var message) -> code + ": " + message;
            case Result.Corrupt(var what) -> "WrongBytes: " + what;
            case Result.Done _ -> "";
          };
      script.failed(step);
      // Delays the next request after an error; otherwise the client would use all CPU time on
      // failing requests.
      var _ =
          loop.schedule(() -> ready(System.nanoTime()), BACK_OFF.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /** Schedules one event loop's share of the requests of an open loop. */
  private final class Pacer {
    private final EventLoop loop;
    private final Recorder recorder;
    private final double intervalNanos;
    private final double firstNanos;
    private final ArrayDeque<Worker> idle = new ArrayDeque<>();
    private long arrivals;
    private boolean armed;

    Pacer(EventLoop loop, int index, int loopCount, Recorder recorder) {
      this.loop = loop;
      this.recorder = recorder;
      double perSecond = settings.rate().orElse(1.0);
      this.intervalNanos = loopCount * 1e9 / perSecond;
      this.firstNanos = index * 1e9 / perSecond;
    }

    private long nextNanos() {
      return startNanos + (long) (firstNanos + arrivals * intervalNanos);
    }

    void idle(Worker worker) {
      idle.push(worker);
      dispatch();
    }

    private void dispatch() {
      long now = System.nanoTime();
      if (over(now)) {
        while (!idle.isEmpty()) {
          idle.pop().retire();
        }
        return;
      }
      while (!idle.isEmpty() && nextNanos() - now <= 0) {
        long intended = nextNanos();
        arrivals++;
        idle.pop().begin(intended, now);
      }
      if (!idle.isEmpty() && !armed) {
        armed = true;
        var _ =
            loop.schedule(
                () -> {
                  armed = false;
                  dispatch();
                },
                Math.max(0, nextNanos() - now),
                TimeUnit.NANOSECONDS);
      }
    }

    /** Counts the requests that were due before the end and never sent. */
    long missed(long endNanos) {
      long missed = 0;
      if (settings.rate().isPresent() && settings.count() == 0) {
        while (nextNanos() - endNanos < 0) {
          if (nextNanos() - fromNanos >= 0) {
            missed++;
            recorder.missed(endNanos - nextNanos());
          }
          arrivals++;
        }
      }
      return missed;
    }
  }
}
