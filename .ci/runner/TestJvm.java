import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * A process that runs {@link ClassRunner} for one module, as the queue sees it. It is reused for
 * many classes, because loading and compiling the libraries costs more than most classes do.
 */
final class TestJvm implements AutoCloseable {
  private static final List<String> FLAGS =
      List.of(
          "-ea",
          "--add-modules=jdk.incubator.vector",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-XX:+EnableDynamicAgentLoading",
          "-Xms512m",
          "-Xmx1g");

  /** Most classes end before the optimizing compiler has paid for itself. */
  private static final List<String> QUICK_COMPILER = List.of("-XX:TieredStopAtLevel=1");

  private static final Path JAVA_PROGRAMS = Path.of(System.getProperty("java.home"), "bin");
  private static final AtomicInteger STARTED_COUNT = new AtomicInteger();

  private enum Signal {
    CLASS_FINISHED,
    PROCESS_ENDED
  }

  private final Job.Jvm kind;
  private final Process process;
  private final Path outcomeFile;
  private final BlockingQueue<Signal> signals = new LinkedBlockingQueue<>();
  private volatile PrintStream log = new PrintStream(PrintStream.nullOutputStream());

  /**
   * @param isGate whether the JVM belongs to {@link Suite#GATE}, where it lives for many minutes
   * @param properties options of the form {@code -Dname=value}
   */
  TestJvm(Path root, Job.Jvm kind, boolean isGate, List<String> properties) throws IOException {
    this.kind = kind;
    var target = root.resolve(kind.module()).resolve("target");
    int number = STARTED_COUNT.incrementAndGet();
    outcomeFile = Files.createTempFile(target, "outcome", null);
    var command = new ArrayList<>(List.of(JAVA_PROGRAMS.resolve("java").toString()));
    command.addAll(FLAGS);
    command.add("@" + root.resolve(".ci/jvm-options"));
    command.addAll(compilerFlags(root, kind, isGate));
    if (kind.hasSplitIndex()) {
      command.add("-Dninebark.store=split");
    }
    // jqwik remembers failed samples in this file, which two JVMs cannot share.
    command.add("-Djqwik.database=" + target.resolve("jqwik-" + number));
    command.addAll(properties);
    var classPath =
        List.of(
            target.resolve("test-classes").toString(),
            target.resolve("classes").toString(),
            Files.readString(target.resolve("test-class-path")).strip(),
            // For the service PropertySeeds.
            root.resolve(".ci/runner").toString(),
            System.getProperty("java.class.path"));
    command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath)));
    command.addAll(List.of(ClassRunner.class.getName(), outcomeFile.toString()));
    process =
        new ProcessBuilder(command)
            .directory(root.resolve(kind.folder()).toFile())
            .redirectErrorStream(true)
            .start();
    var reader = Thread.ofPlatform().daemon().start(this::copyOutput);
    Thread.ofVirtual().start(() -> signalEnd(reader));
  }

  private static List<String> compilerFlags(Path root, Job.Jvm kind, boolean isGate) {
    return switch (kind.folder()) {
      // The Vector API is only usable with the optimizing compiler.
      case "erasure", "bench" -> List.of();
      case "deploy" ->
          isGate && !kind.hasSplitIndex()
              ? List.of("@" + root.resolve(".ci/compiler-options"))
              : QUICK_COMPILER;
      default -> QUICK_COMPILER;
    };
  }

  Job.Jvm kind() {
    return kind;
  }

  private void copyOutput() {
    try (var lines = process.inputReader(UTF_8)) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.equals(ClassRunner.FINISHED)) {
          signals.add(Signal.CLASS_FINISHED);
        } else {
          log.println(line);
        }
      }
    } catch (IOException closed) {
      // The process was killed, which signalEnd reports.
    }
  }

  private void signalEnd(Thread reader) {
    try {
      process.waitFor();
      // The output does not end while a process that a test has left behind still holds the pipe.
      reader.join(Duration.ofSeconds(2));
    } catch (InterruptedException impossible) {
      Thread.currentThread().interrupt();
    }
    signals.add(Signal.PROCESS_ENDED);
  }

  /**
   * Runs a job. If the JVM ends meanwhile or exceeds the time limit, the job has failed.
   *
   * @param log receives all that the tests print
   */
  Outcome run(Job job, PrintStream log, Optional<Duration> timeLimit)
      throws IOException, InterruptedException, ClassNotFoundException {
    this.log = log;
    var input = process.outputWriter(UTF_8);
    input.write(
        String.join("\t", job.className(), job.tags(), String.join("+", job.methods())) + "\n");
    input.flush();
    var signal =
        signals.poll(timeLimit.map(Duration::toSeconds).orElse(Long.MAX_VALUE), TimeUnit.SECONDS);
    if (signal == null) {
      var threads = dumpThreads();
      log.print(threads);
      return Outcome.failed(
          "the class was stopped after %d s at %s; its log shows all threads"
              .formatted(timeLimit.orElseThrow().toSeconds(), placesOfTest(threads, job)));
    }
    return switch (signal) {
      case PROCESS_ENDED ->
          Outcome.failed(
              "the JVM ended with exit code "
                  + process.exitValue()
                  + " before the class had finished");
      case CLASS_FINISHED -> {
        try (var in = new ObjectInputStream(Files.newInputStream(outcomeFile))) {
          yield (Outcome) in.readObject();
        }
      }
    };
  }

  /** Uses jcmd's dump to a file, because no other dump includes virtual threads. */
  private String dumpThreads() throws IOException, InterruptedException {
    var jcmd =
        new ProcessBuilder(
                JAVA_PROGRAMS.resolve("jcmd").toString(),
                Long.toString(process.pid()),
                "Thread.dump_to_file",
                "-overwrite",
                outcomeFile.toString())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    boolean isWritten = jcmd.waitFor(1, TimeUnit.MINUTES) && jcmd.exitValue() == 0;
    jcmd.destroyForcibly();
    return isWritten ? new String(Files.readAllBytes(outcomeFile), UTF_8) : "";
  }

  /** Returns the lines of the test class in a dump, because a CI may keep only the summary. */
  private static List<String> placesOfTest(String threads, Job job) {
    return Pattern.compile("at " + Pattern.quote(job.className()) + "[.$].*\\((.+)\\)")
        .matcher(threads)
        .results()
        .map(frame -> frame.group(1))
        .distinct()
        .toList();
  }

  /**
   * Lets the JVM run its shutdown hooks, and then kills whatever is left of it and its children.
   */
  @Override
  public void close() {
    var descendants = process.descendants().toList();
    process.toHandle().destroy();
    try {
      process.waitFor(10, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    process.toHandle().destroyForcibly();
    descendants.forEach(ProcessHandle::destroyForcibly);
    outcomeFile.toFile().delete();
  }
}
