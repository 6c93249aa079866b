package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the first pages, as they stand in the Markdown, in an empty folder. */
class FirstPagesIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|console)\n(.*?)^```");
  private static final Pattern SERVER =
      Pattern.compile("(?:\\w+=\\S+ )*(?:\\./)?ninebark server\\b.*");
  private static final Pattern UPLOAD = Pattern.compile("Upload a file.*\n((?:.+\n)+)\n");

  /** Adds only free ports and short measurements to the commands, in the gate of one coder. */
  private static final String LAUNCHER =
      """
      #!/bin/sh
      case "$*" in
        server*) set -- "$@" --listen 127.0.0.1:0 --admin 127.0.0.1:0 ;;
        'bench codec'*) set -- "$@" --scheme rs:6,2 --size 4KiB --time 5ms --warmup 10ms --iterations 2 %s ;;
      esac
      exec '%s' "$@"
      """;

  @TempDir Path folder;
  private final Map<String, String> environment = new HashMap<>(StoreProcess.thisBuild());
  private Process server;

  @BeforeEach
  void install() throws IOException {
    var launcher = folder.resolve("ninebark");
    Files.writeString(
        launcher,
        LAUNCHER.formatted(
            Soak.choose("--coder table", ""), Path.of("package/ninebark").toAbsolutePath()));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    // No speed is asserted, so the JVM's second compiler would only cost time.
    environment.put("NINEBARK_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    environment.put("PATH", folder + File.pathSeparator + System.getenv("PATH"));
  }

  @AfterEach
  void kill() throws InterruptedException {
    if (server != null) {
      server.descendants().forEach(ProcessHandle::destroyForcibly);
      server.destroyForcibly().waitFor();
    }
  }

  @Test
  void the_three_uses_of_the_readme_work() throws Exception {
    // This test is a part of './ninebark test --all'.
    follow(commands("../README.md").filter(line -> !line.equals("./ninebark test")).toList());

    assertThat(folder.resolve("data/credentials")).exists();
    assertThat(folder.resolve("codecs.html")).content().contains("RS(6,2)");
  }

  @Test
  void the_page_on_the_server_works_from_the_first_start_to_https() throws Exception {
    require("aws");
    var page = "docs/start/SERVER.md";
    var commands = commands(page).toList();
    Files.writeString(folder.resolve("cat.jpg"), "a cat");

    follow(commands.subList(0, 1));
    assertStartsAsShownIn(page);
    upload();
    follow(commands.subList(1, commands.size()));

    assertThat(printed("endpoint +(\\S+)")).startsWith("https://");
    environment.put("AWS_ENDPOINT_URL", printed("endpoint +(\\S+)"));
    environment.put("AWS_CA_BUNDLE", "authority/ca.pem");
    assertThat(Program.run(shell("aws s3 cp s3://photos/cat.jpg -"), TIMEOUT)).contains("a cat");
  }

  private void require(String client) throws Exception {
    var path = Program.run(shell("command -v " + client + " || true"), TIMEOUT);
    ClientTools.require(client, !path.isBlank());
  }

  /** Compares the start text of the running server with the first block of a page. */
  private void assertStartsAsShownIn(String page) throws IOException {
    var shown = BLOCK.matcher(Files.readString(Path.of(page))).results().findFirst().orElseThrow();
    assertThat(comparable(output()))
        .containsSubsequence(comparable(shown.group(2).split("\n", 2)[1]));
  }

  /** Returns the lines of all {@code sh} blocks, and the lines with a prompt of the others. */
  private static Stream<String> commands(String page) throws IOException {
    return BLOCK
        .matcher(Files.readString(Path.of(page)))
        .results()
        .flatMap(block ->
            block
                .group(2)
                .lines()
                .filter(line -> block.group(1).equals("sh") || line.startsWith("$ ")))
        .map(line -> line.replaceFirst("^\\$ ", ""));
  }

  /** Runs commands that must succeed. A server runs until the next server starts. */
  private void follow(List<String> commands) throws Exception {
    for (var command : commands) {
      if (SERVER.matcher(command).matches()) {
        start(command);
      } else if (command.startsWith("export ")) {
        for (var assignment : command.substring("export ".length()).split(" ", -1)) {
          var parts = assignment.split("=", 2);
          environment.put(parts[0], filledIn(parts[0], parts[1]));
        }
      } else {
        Program.run(shell(command), TIMEOUT);
      }
    }
  }

  /** Returns the value of a variable, with the keys and the port of the running server. */
  private String filledIn(String name, String value) throws IOException {
    return switch (name + "=" + value) {
      case "AWS_ACCESS_KEY_ID=..." -> printed("access key +(\\S+)");
      case "AWS_SECRET_ACCESS_KEY=..." ->
          find("secret-key=(\\S+)", Files.readString(folder.resolve("data/credentials")));
      case "AWS_ENDPOINT_URL=http://127.0.0.1:9000" -> printed("endpoint +(\\S+)");
      default -> value;
    };
  }

  private void start(String command) throws Exception {
    if (server != null) {
      server.destroy();
      assertThat(server.waitFor(TIMEOUT)).isTrue();
      assertThat(server.exitValue()).as(output()).isZero();
    }
    server =
        shell("exec env " + command)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
    Await.await(TIMEOUT, () -> !server.isAlive() || UPLOAD.matcher(output()).find());
    assertThat(server.isAlive()).as("%s:\n%s", command, output()).isTrue();
  }

  private void upload() throws Exception {
    Program.run(shell(printed(UPLOAD.pattern())), TIMEOUT);
  }

  /** Returns the lines of a start text, without the parts that depend on the run or machine. */
  private String[] comparable(String text) {
    return text.replace(folder + "/mnt", "/mnt")
        .replace(folder.toString(), "/srv")
        .replaceAll(
            "after [\\d.]+ s.*|next step .*|about \\S+ \\w+|127\\.0\\.0\\.1:\\d+|\\b[A-Z\\d]{20}\\b",
            "")
        .lines()
        .filter(line -> !line.isBlank() && !line.equals("..."))
        .toArray(String[]::new);
  }

  private ProcessBuilder shell(String command) {
    var shell = new ProcessBuilder("sh", "-c", command).directory(folder.toFile());
    shell.environment().keySet().removeIf(name -> name.matches("(?:AWS|MINIO|NINEBARK)_.*"));
    shell.environment().putAll(environment);
    return shell;
  }

  private String output() throws IOException {
    return Files.readString(folder.resolve("output"));
  }

  private String printed(String pattern) throws IOException {
    return find(pattern, output());
  }

  private static String find(String pattern, String text) {
    assertThat(text).containsPattern(pattern);
    return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group(1);
  }
}
