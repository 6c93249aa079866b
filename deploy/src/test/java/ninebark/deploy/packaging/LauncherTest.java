package ninebark.deploy.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Program;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launchers of the packages and of a source tree, with scripts in place of what they run. */
@Tag("gate")
class LauncherTest {
  /** The launcher stops the recorded start when it reads the line. */
  private static final String JAVA =
      """
      #!/bin/sh
      for argument; do
        case $argument in
          -XX:AOTCacheOutput=*)
            echo "Upload a file, as user '${NINEBARK_ACCESS_KEY:-}' in '${MINIO_VOLUMES:-}'" > recorded
            trap 'echo classes > "${argument#*=}"; exit' TERM
            cat recorded
            while sleep 0.1; do :; done ;;
        esac
      done
      echo "started as user '${NINEBARK_ACCESS_KEY:-}' with $*"
      [ ! -e wait ] || exec sleep 60
      """;

  /** Runs a command on a terminal and answers yes. Scripts replace apt, Maven and the store. */
  private static final String WITHOUT_MAVEN =
      """
      mkdir -p bin .ci deploy/package deploy/target
      ln -s $(command -v bash dirname readlink sed mv touch) bin
      fake() { printf '#!/bin/sh\\n%s\\n' "$2" >"$1" && chmod +x "$1"; }
      fake bin/id 'echo 1000'
      fake bin/sudo '"$@"'
      fake bin/apt-cache 'echo available'
      fake bin/apt-get 'mv mvn bin'
      fake mvn 'echo Maven ran'
      fake .ci/test mvn
      fake deploy/package/build true
      fake deploy/package/ninebark true
      echo y | SHELL=/bin/sh script --quiet --return --command "PATH=bin ./ninebark $1" /dev/null
      """;

  private static final Duration DEADLINE = Duration.ofMinutes(1);

  @TempDir Path folder;

  @Test
  void a_start_is_recorded_without_the_keys_and_folders_in_the_environment() throws Exception {
    assertThat(launch("make-cache").waitFor()).isZero();
    assertThat(folder.resolve("recorded")).content().contains("as user '' in ''");
    assertThat(folder.resolve("ninebark.aot")).hasContent("classes");
    assertThat(launch("server").waitFor()).isZero();
    assertThat(folder.resolve("output"))
        .content()
        .contains("started as user 'operator'", "-XX:AOTCache=" + folder.resolve("ninebark.aot"));
  }

  @Test
  void a_first_start_does_not_wait_for_the_cache_which_is_made_afterwards() throws Exception {
    Files.createFile(folder.resolve("wait"));
    var server = launch("server");
    try {
      Await.await(
          DEADLINE, () -> Files.readString(folder.resolve("output")).contains("started as"));
      assertThat(folder.resolve("ninebark.aot")).doesNotExist();
      Await.await(DEADLINE, () -> Files.exists(folder.resolve("ninebark.aot")));
      assertThat(folder.resolve("ninebark.aot")).hasContent("classes");
      assertThat(server.isAlive()).isTrue();
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  @Test
  void the_cache_of_another_build_is_not_used_and_is_replaced() throws Exception {
    var cache = Files.writeString(folder.resolve("ninebark.aot"), "old");
    assertThat(launch("server").waitFor()).isZero();
    assertThat(folder.resolve("output")).content().doesNotContain("AOTCache");
    assertThat(cache).hasContent("old");
    assertThat(launch("make-cache").waitFor()).isZero();
    assertThat(cache).hasContent("classes");
  }

  @Test
  void only_long_commands_use_the_second_compiler() throws Exception {
    for (var command : List.of("status", "--version", "server", "migrate", "lab cluster")) {
      assertThat(launch(command).waitFor()).isZero();
      assertThat(Files.readString(folder.resolve("output")).contains("-XX:TieredStopAtLevel=1"))
          .as(command)
          .isEqualTo(List.of("status", "--version").contains(command));
    }
  }

  @Test
  void help_of_a_source_tree_needs_no_build() throws Exception {
    var scripts = Files.createDirectories(folder.resolve("deploy/package"));
    Files.copy(Path.of("../ninebark"), folder.resolve("ninebark"));
    Files.copy(Path.of("package/build"), scripts.resolve("build"));
    for (var arguments : List.of(List.of("--help"), List.of("package", "--help"))) {
      var command = new ArrayList<>(List.of(folder.resolve("ninebark").toString()));
      command.addAll(arguments);
      var help = new ProcessBuilder(command).redirectErrorStream(true).start();
      assertThat(new String(help.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .startsWith("Usage: ./ninebark");
      assertThat(help.waitFor()).isZero();
    }
    assertThat(folder.resolve("deploy/target")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"server", "build", "package", "test"})
  void a_source_tree_offers_to_install_maven_on_a_terminal(String command) throws Exception {
    Files.copy(Path.of("../ninebark"), folder.resolve("ninebark"));
    var terminal =
        new ProcessBuilder("bash", "-ec", WITHOUT_MAVEN, "-", command)
            .directory(folder.toFile())
            .redirectErrorStream(true);
    terminal.environment().remove("CI");
    terminal.environment().put("JAVA_HOME", System.getProperty("java.home"));
    var launcher = terminal.start();

    assertThat(new String(launcher.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("maven'? [Y/n]", "Maven ran");
    assertThat(launcher.waitFor()).isZero();
  }

  private Process launch(String command) throws IOException {
    var java = folder.resolve("java");
    if (Files.notExists(java)) {
      Files.writeString(java, JAVA);
      assertThat(java.toFile().setExecutable(true)).isTrue();
      Files.createFile(folder.resolve("ninebark.jar"));
    }
    var line = new ArrayList<>(List.of(command.split(" ", -1)));
    line.addFirst(Path.of("package/ninebark").toAbsolutePath().toString());
    var launcher =
        new ProcessBuilder(line)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile());
    launcher.environment().put("NINEBARK_JAVA", java.toString());
    launcher.environment().put("NINEBARK_JAR", folder.resolve("ninebark.jar").toString());
    launcher.environment().put("NINEBARK_ACCESS_KEY", "operator");
    launcher.environment().put("NINEBARK_SECRET_KEY", "secret");
    launcher.environment().put("MINIO_VOLUMES", "/drives");
    return launcher.start();
  }

  @Test
  void a_stub_of_java_as_on_a_mac_is_not_taken_for_the_jdk() throws Exception {
    Files.copy(Path.of("../ninebark"), folder.resolve("ninebark"));
    var script =
        """
        mkdir -p usr/bin .ci
        fake() { printf '#!/bin/sh\\n%s\\n' "$2" >"$1" && chmod +x "$1"; }
        fake usr/bin/java 'exec "${JAVA_HOME:-$INSTALLED}/bin/java" "$@"'
        fake usr/bin/javac true
        fake usr/bin/mvn true
        fake .ci/test 'echo "$JAVA_HOME"'
        export PATH=$PWD/usr/bin:$PATH
        env -u JAVA_HOME ./ninebark test
        JAVA_HOME=$PWD/usr ./ninebark test
        """;
    var jdk = System.getProperty("java.home");
    var shell = new ProcessBuilder("bash", "-c", script).directory(folder.toFile());
    shell.environment().put("INSTALLED", jdk);

    assertThat(Program.run(shell, DEADLINE).lines()).containsExactly(jdk, jdk);
  }
}
