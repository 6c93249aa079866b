package ninebark.bench.coder;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Drives a coder in another process. The shards lie in a file that both processes map, so only
 * short lines pass the pipes. bench/README.md describes the protocol.
 */
final class ExternalDriver implements Driver {
  private static final Duration EXIT_TIME = Duration.ofSeconds(2);
  private static final Pattern DECLARATION =
      Pattern.compile("(?:alignment|subpacketization)=\\d{1,9}|version=\\S{1,200}|groups=yes");

  private final int n;
  private final FileChannel file;
  private final MemorySegment memory;
  private final Process process;
  private final BufferedWriter requests;
  private final BufferedReader replies;

  /** The values that the program declared in its first line. */
  private final Map<String, String> declared = new HashMap<>();

  private ExternalDriver(int n, FileChannel file, MemorySegment memory, Process process) {
    this.n = n;
    this.file = file;
    this.memory = memory;
    this.process = process;
    this.requests = process.outputWriter(UTF_8);
    this.replies = process.inputReader(UTF_8);
  }

  /** Starts a shell command. Returns nothing if its program does not support the scheme. */
  static Optional<Driver> start(String command, Shape shape, long stride, Path folder)
      throws IOException {
    var file = Files.createTempFile(folder, "shards", "");
    try (var channel = FileChannel.open(file, READ, WRITE)) {
      var memory =
          channel.map(FileChannel.MapMode.READ_WRITE, 0, shape.n() * stride, Arena.ofAuto());
      var words = new ArrayList<>(List.of("sh", "-c", command + " \"$@\"", "sh", file.toString()));
      List.of(shape.k(), shape.l(), shape.m()).forEach(number -> words.add(number.toString()));
      var process = new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.INHERIT);
      // Not an argument, which a program that knows only the usual groups might refuse.
      process
          .environment()
          .put(
              "CODER_GROUPS",
              Arrays.stream(shape.groupOfEachShard())
                  .mapToObj(String::valueOf)
                  .collect(Collectors.joining(" ")));
      var started = process.start();
      var driver = new ExternalDriver(shape.n(), FileChannel.open(file, WRITE), memory, started);
      try {
        driver.readDeclarations(shape);
        return Optional.of(driver);
      } catch (UnsupportedOperationException unsupported) {
        driver.close();
        return Optional.empty();
      } catch (CoderException failed) {
        driver.close();
        throw failed;
      }
    } finally {
      Files.delete(file);
    }
  }

  private void readDeclarations(Shape shape) {
    var line = reply();
    var words = List.of(line.split(" +", -1));
    var declarations = words.subList(1, words.size());
    if (!words.getFirst().equals("ok")
        || !declarations.stream().allMatch(DECLARATION.asMatchPredicate())) {
      throw new CoderException(
          ("replied '%s', expected 'ok', optionally with alignment=BYTES, subpacketization=COUNT,"
                  + " groups=yes and version=TEXT")
              .formatted(line));
    }
    declarations.stream().map(it -> it.split("=", 2)).forEach(it -> declared.put(it[0], it[1]));
    if (!shape.hasUsualGroups() && !declared.containsKey("groups")) {
      throw new UnsupportedOperationException();
    }
  }

  @Override
  public Granularity granularity() {
    return new Granularity(
        Integer.parseInt(declared.getOrDefault("alignment", "1")),
        Integer.parseInt(declared.getOrDefault("subpacketization", "1")));
  }

  @Override
  public String version() {
    return declared.getOrDefault("version", "");
  }

  @Override
  public MemorySegment shard(Layout layout, int stripe, int shard) {
    return memory.asSlice(
        layout.offset() + stripe * layout.step() + shard * layout.stride(), layout.shardBytes());
  }

  /**
   * The pages of another process cannot be protected, but those beyond the end of a mapped file are
   * unreadable. So the file is cut off behind the last shard, which alone gets a guard page.
   */
  @Override
  public boolean runBetweenGuardPages(CoderCall call, Layout layout) {
    var guard = memory.asSlice(n * layout.stride() - GuardPages.PAGE_BYTES, GuardPages.PAGE_BYTES);
    var content = ByteBuffer.allocate(GuardPages.PAGE_BYTES).put(guard.asByteBuffer()).flip();
    try {
      file.truncate(guard.address() - memory.address());
      try {
        return prepare(call, layout).run(0, 1);
      } finally {
        file.write(ByteBuffer.allocate(1), memory.byteSize() - 1);
        guard.asByteBuffer().put(content);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public Batch prepare(CoderCall call, Layout layout) {
    var start =
        call.function().name().toLowerCase(Locale.ROOT)
            + (" " + call.states(n) + " " + layout.shardBytes() + " ");
    var distances = " " + layout.stride() + " " + layout.step() + " ";
    return (first, count) -> {
      var reply = ask(start + (layout.offset() + first * layout.step()) + distances + count);
      if (call.function() == CoderCall.Function.VERIFY && reply.equals("mismatch")) {
        return false;
      }
      expectOk(reply);
      return true;
    };
  }

  @Override
  public List<Coder.Read> repairReads(Positions lost, long shardBytes) {
    var request =
        lost.size() == 1
            ? "reads " + lost.toArray()[0]
            : "reads-several " + CoderCall.repair(lost, n).states(n);
    var reply = ask(request + " " + shardBytes);
    var words = reply.split(" +", -1);
    var reads = new ArrayList<Coder.Read>();
    for (var word : words) {
      if (!word.matches("\\d{1,5}:\\d{1,18}:\\d{1,18}")) {
        throw new CoderException(
            "replied '" + reply + "', expected SHARD:OFFSET:LENGTH ... or 'unsupported'");
      }
      var numbers = word.split(":", -1);
      reads.add(
          new Coder.Read(
              Integer.parseInt(numbers[0]),
              Long.parseLong(numbers[1]),
              Long.parseLong(numbers[2])));
    }
    return reads;
  }

  private String ask(String request) {
    try {
      requests.write(request);
      requests.write('\n');
      requests.flush();
    } catch (IOException closed) {
      throw ended();
    }
    return reply();
  }

  private String reply() {
    String line;
    try {
      line = replies.readLine();
    } catch (IOException closed) {
      throw ended();
    }
    if (line == null) {
      throw ended();
    }
    if (line.strip().equals("unsupported")) {
      throw new UnsupportedOperationException();
    }
    return line.strip();
  }

  private static void expectOk(String reply) {
    if (!reply.equals("ok")) {
      throw new CoderException("replied '" + reply + "', expected 'ok'");
    }
  }

  private CoderException ended() {
    return new CoderException(
        hasExited() ? "ended with exit code " + process.exitValue() : "closed its pipes");
  }

  private boolean hasExited() {
    try {
      return process.waitFor(EXIT_TIME);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    var started = process.descendants().toList();
    process.destroyForcibly();
    started.forEach(ProcessHandle::destroyForcibly);
    try {
      file.close();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
