package ninebark.deploy.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Program;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
          -XX:AOTConfiguration=*) recording=${argument#*=} ;;
          -XX:AOTCache=*) cache=${argument#*=} ;;
        esac
      done
      case $* in
        *AOTMode=create*) exec cp "$recording" "$cache" ;;
        *AOTMode=record*' status '*) echo 'classes of a command' > "$recording"; exit ;;
        *' server --config '*)
          echo "Upload a file, as user '${NINEBARK_ACCESS_KEY:-}' in '${MINIO_VOLUMES:-}'" > recorded
          trap 'echo classes > "${recording:-/dev/null}"; exit' TERM
          cat recorded
          while sleep 0.1; do :; done ;;
      esac
      echo "started as user '${NINEBARK_ACCESS_KEY:-}' with $* and $MALLOC_ARENA_MAX arenas"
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

  /** Runs the tests twice. A script replaces a Maven of this version, and can unpack another. */
  private static final String WITH_MAVEN =
      """
      mkdir bin .ci
      cat >bin/mvn <<'END'
      #!/bin/bash
      case "$*" in
        *--version) echo "Apache Maven $INSTALLED" ;;
        *unpack*)
          [[ $* =~ apache-maven:([0-9.]+).*-DoutputDirectory=([^ ]+) ]]
          programs=${BASH_REMATCH[2]}/apache-maven-${BASH_REMATCH[1]}/bin
          mkdir -p $programs && echo 'echo fetched' >$programs/mvn && chmod +x $programs/mvn ;;
        *) echo installed ;;
      esac
      END
      echo mvn >.ci/test
      chmod +x bin/mvn .ci/test
      export INSTALLED=$1 PATH=$PWD/bin:$PATH
      ./ninebark test
      ./ninebark test
      """;

  private static final Duration DEADLINE = Duration.ofMinutes(1);

  @TempDir Path folder;
  private String javaOptions = "";
  private Path launcherFile = Path.of("package/ninebark").toAbsolutePath();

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
      Await.await(DEADLINE, () -> Files.exists(folder.resolve("ninebark-commands.aot")));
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
  void commands_use_a_cache_of_their_own_as_long_as_it_fits_the_jar() throws Exception {
    var cache = folder.resolve("ninebark-commands.aot");
    assertThat(output("make-cache")).isEmpty();
    assertThat(cache).hasContent("classes of a command");
    assertThat(output("status")).contains("-XX:AOTCache=" + cache);

    Files.setLastModifiedTime(folder.resolve("ninebark.jar"), FileTime.fromMillis(0));
    assertThat(output("status")).doesNotContain("AOTCache");
  }

  @Test
  void root_leaves_the_temporary_store_and_the_folder_of_a_service_to_its_user() throws Exception {
    var service = Files.createDirectory(folder.resolve("service"));
    Files.createSymbolicLink(folder.resolve("ninebark.aot"), service.resolve("ninebark.aot"));
    script("id", "echo 0");
    script("stat", "echo 990:991");
    script("chown", "true");
    script("setpriv", "echo \"$*\" >> unprivileged; shift 5; exec \"$@\"");

    assertThat(output("make-cache")).isEmpty();

    assertThat(Files.readAllLines(folder.resolve("unprivileged")))
        .singleElement()
        .asString()
        .startsWith("--reuid 990 --regid 991")
        .contains(" server ");
    assertThat(service).isEmptyDirectory();
    assertThat(folder.resolve("ninebark-commands.aot")).hasContent("classes of a command");
  }

  /** The limits are files of the control groups above that of the server, in version 1 or 2. */
  @ParameterizedTest
  @CsvSource({
    "2, 256, '', 8192, 2, 1",
    "4, 8, '', 2048, 4, 2",
    "64, 256, '', 8192, 64, 4",
    "64, 2, '', 512, 21, 1",
    "64, 256, memory.max=max;cpu.max=max 100000, 8192, 64, 4",
    "64, 256, memory.max=4294967296, 1024, 42, 2",
    "64, 256, cpu.max=250000 100000, 8192, 3, 1",
    "64, 256, memory/memory.limit_in_bytes=4294967296, 1024, 42, 2",
    "64, 256, cpu/cpu.cfs_quota_us=50000;cpu/cpu.cfs_period_us=100000, 8192, 1, 1",
    "64, 256, cpu/cpu.cfs_quota_us=-1;cpu/cpu.cfs_period_us=100000, 8192, 64, 4"
  })
  void the_settings_follow_the_cores_within_the_memory(
      int cores, int memoryGib, String limits, int heapMib, int bufferArenas, int arenas)
      throws Exception {
    simulateMachine(cores, memoryGib);
    for (var limit : Pattern.compile("([^;]+)=([^;]+)").matcher(limits).results().toList()) {
      var file = folder.resolve(limit.group(1));
      Files.createDirectories(file.getParent());
      Files.writeString(file, limit.group(2) + "\n");
    }

    assertThat(output("recover"))
        .contains(
            "-Xmx" + heapMib + "m",
            "numDirectArenas=" + bufferArenas + " ",
            "and " + arenas + " arenas");
  }

  private void simulateMachine(int cores, int memoryGib) throws IOException {
    launcherFile =
        Files.writeString(
            folder.resolve("launcher"),
            Files.readString(launcherFile).replaceAll("/proc/(self/)?|/sys/fs/cgroup", "./"));
    script("nproc", "echo " + cores);
    Files.writeString(folder.resolve("meminfo"), "MemTotal: " + (memoryGib << 20) + " kB\n");
    Files.writeString(folder.resolve("cgroup"), "2:cpu,cpuacct:/pod\n1:memory:/pod\n0::/pod\n");
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "2, 8", "16, 64"})
  void the_jvm_chooses_the_compilers_and_the_collector_of_a_server(int cores, int memoryGib)
      throws Exception {
    simulateMachine(cores, memoryGib);
    assertThat(output("recover")).doesNotContainPattern("Tier|Threshold|NodeLimit|Use\\w+GC");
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

  @ParameterizedTest
  @CsvSource({"3.8.7, fetched", "3.9.11, fetched", "3.10.0, installed", "4.0.0, installed"})
  void a_maven_before_3_10_fetches_a_newer_one_once(String installed, String used)
      throws Exception {
    Files.copy(Path.of("../ninebark"), folder.resolve("ninebark"));
    var shell =
        new ProcessBuilder("bash", "-ec", WITH_MAVEN, "-", installed)
            .directory(folder.toFile())
            .redirectErrorStream(true);
    shell.environment().put("JAVA_HOME", System.getProperty("java.home"));
    var launcher = shell.start();

    var output = new String(launcher.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(launcher.waitFor()).as(output).isZero();
    assertThat(output.lines()).filteredOn(line -> line.equals(used)).hasSize(2);
    assertThat(output.lines())
        .filteredOn(line -> line.contains("fetching"))
        .hasSize(used.equals("fetched") ? 1 : 0);
  }

  private void script(String name, String line) throws IOException {
    var file = Files.writeString(folder.resolve(name), "#!/bin/sh\n" + line + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private String output(String command) throws Exception {
    assertThat(launch(command).waitFor()).isZero();
    return Files.readString(folder.resolve("output"));
  }

  private Process launch(String command) throws IOException {
    var java = folder.resolve("java");
    if (Files.notExists(java)) {
      Files.writeString(java, JAVA);
      assertThat(java.toFile().setExecutable(true)).isTrue();
      Files.createFile(folder.resolve("ninebark.jar"));
    }
    var line = new ArrayList<>(List.of(command.split(" ", -1)));
    line.addAll(0, List.of("sh", launcherFile.toString()));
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
    launcher.environment().put("PATH", folder + ":" + System.getenv("PATH"));
    launcher
        .environment()
        .keySet()
        .removeAll(List.of("MALLOC_ARENA_MAX", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS"));
    launcher.environment().put("NINEBARK_JAVA_OPTS", javaOptions);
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
