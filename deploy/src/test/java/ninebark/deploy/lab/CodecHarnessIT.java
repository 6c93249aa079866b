package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** {@code bench codec} with coders of users: the examples of its README, and broken ones. */
class CodecHarnessIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final String BRIEFLY = " --size 4KiB --warmup 0s --time 5ms --iterations 2";

  /** The C example with a bug, which the compiler's options choose. */
  private static final String BROKEN =
      """
      #include <stdio.h>
      #include <unistd.h>
      #define coder_create good_create
      #define coder_encode good_encode
      #define coder_decode good_decode
      #include "bench/examples/c/coder.c"
      #undef coder_create
      #undef coder_encode
      #undef coder_decode
      static int timed = -1; // The check is the first process.
      void *coder_create(int k, int l, int m) {
        if (timed < 0) timed = !fopen(MARK, "wx");
        return good_create(k, l, m);
      }
      void coder_encode(void *c, uint8_t **shards, size_t length) { good_encode(c, shards, length); }
      void coder_decode(void *c, uint8_t **shards, size_t length, const char *states) {
        good_decode(c, shards, length, states);
        if (WHEN) FAULT;
      }
      """;

  /**
   * The C example, which asks for all other shards, and sleeps in the second iteration of a fork.
   */
  private static final String UNEVEN =
      """
      #include <unistd.h>
      #define coder_encode good_encode
      #define coder_decode good_decode
      #include "bench/examples/c/coder.c"
      #undef coder_encode
      #undef coder_decode
      static int encodes, decodes; // Each iteration of the timing begins with one encoding.
      void coder_encode(void *c, uint8_t **shards, size_t length) {
        encodes++, decodes = 0;
        good_encode(c, shards, length);
      }
      void coder_decode(void *c, uint8_t **shards, size_t length, const char *states) {
        if (length == 4096 && encodes == 2 && !decodes++) sleep(1);
        good_decode(c, shards, length, states);
      }
      int coder_reads_several(void *c, const char *states, size_t length, size_t (*ranges)[3], int capacity) {
        int count = 0;
        for (int i = 0; states[i]; i++)
          if (states[i] == 'p') ranges[count][0] = i, ranges[count][1] = 0, ranges[count++][2] = length;
        return count;
      }
      """;

  @TempDir Path folder;

  /** Lets the folder look like a source tree, so that the README's commands work in it. */
  @BeforeEach
  void link() throws Exception {
    for (var name : List.of(".ci", "bench", "deploy")) {
      Files.createSymbolicLink(folder.resolve(name), ROOT.resolve(name));
    }
    Files.createSymbolicLink(folder.resolve("ninebark"), ROOT.resolve("deploy/package/ninebark"));
    writeReferringJar(folder.resolve("ninebark.jar"));
  }

  /**
   * Writes a jar that only refers to the packaged one. Each run reports the digest of its jar,
   * which would take longer than the short measurements here. {@code PackageIT} checks that digest.
   */
  private static void writeReferringJar(Path jar) throws Exception {
    var packaged = ROOT.resolve("deploy/target/ninebark.jar");
    try (var original = new JarFile(packaged.toFile())) {
      var manifest = original.getManifest();
      manifest.getMainAttributes().putValue("Class-Path", packaged.toUri().toString());
      new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    }
  }

  private String shell(String script) throws Exception {
    var shell = new ProcessBuilder("sh", "-ec", script).directory(folder.toFile());
    var tools = System.getProperty("java.home") + "/bin";
    shell.environment().merge("PATH", tools, (path, first) -> first + ":" + path);
    shell.environment().put("NINEBARK_JAVA", tools + "/java");
    shell.environment().put("NINEBARK_JAR", folder.resolve("ninebark.jar").toString());
    // Speeds are not asserted, so the second compiler would only cost time.
    shell.environment().put("NINEBARK_JAVA_OPTS", "-XX:TieredStopAtLevel=1 @.ci/jvm-options");
    return Program.run(shell, TIMEOUT);
  }

  private void require(String program) throws Exception {
    ClientTools.require(program, !shell("command -v " + program + " || true").isBlank());
  }

  /** Runs the README's commands for one example, and returns the lines of its CSV file. */
  private List<String> example(String option, String options) throws Exception {
    var commands =
        Pattern.compile("```sh\n([^`]*" + option + " [^`]*)\n```")
            .matcher(Files.readString(ROOT.resolve("bench/README.md")));
    assertThat(commands.find()).isTrue();
    shell(
        commands.group(1)
            + BRIEFLY
            + " --coder none --csv out.csv --scheme rs:4,2"
            + Soak.choose("", " lrc:4,2,2")
            + " --operation encode,verify,repair,decode,range,update "
            + options);
    return Files.readAllLines(folder.resolve("out.csv"));
  }

  private void assertMeasured(List<String> csv, String coder, String setting, String... operations)
      throws Exception {
    assertThat(csv.stream().filter(line -> line.startsWith(coder + ",") && line.contains(setting)))
        .map(line -> line.replaceFirst(".*\"RS\\(4,2\\)\",(\\w+)" + setting + "[1-9].*", "$1"))
        .containsExactly(operations);
    assertThat(folder.resolve("codecs.html")).content().contains("<title>" + coder + ", 4KiB: ");
  }

  @Test
  void the_java_example_is_measured_with_several_threads() throws Exception {
    var csv = example("--jar", "--threads 2");
    assertMeasured(csv, "my-java", ",4096,hot,2,", "encode", "repair", "decode", "range");
  }

  @Test
  void the_c_example_is_measured_and_two_runs_are_compared() throws Exception {
    require("gcc");
    var csv = example("--library", "--json a.json");
    assertMeasured(csv, "my-c", ",4096,hot,1,", "encode", "repair", "decode", "range");
    assertThat(shell("./ninebark bench compare --fail-if-worse a.json a.json"))
        .containsPattern("RS\\(4,2\\) +my-c +decode .* \\+0.0 %");
  }

  @Test
  @Tag("soak")
  void the_optional_functions_of_a_library_are_measured_in_several_forks() throws Exception {
    require("gcc");
    shell("gcc -std=gnu23 -shared -fPIC -o libxor.so deploy/src/test/resources/coders/xor.c");
    assertThat(
            shell(
                "./ninebark bench codec --library libxor.so --coder none --scheme rs:3,1 --forks 2"
                    + " --operation verify,update"
                    + BRIEFLY))
        .containsPattern("RS\\(3,1\\) +xor( +[\\d.]+ +\\S+%\\*?){2}")
        .contains("over the means of the forks");
  }

  @Test
  void the_go_example_is_measured_with_all_operations_hot_and_cold() throws Exception {
    require("go");
    var csv = example("--external", "--cache hot,cold");
    var all = new String[] {"encode", "verify", "repair", "decode", "range", "update"};
    assertMeasured(csv, "klauspost", ",4096,hot,1,", all);
    assertMeasured(csv, "klauspost", ",4096,cold,1,", all);
  }

  private String leopard(String options) throws Exception {
    require("go");
    return shell(
        "go build -C bench/examples/go -o \"$PWD/klauspost\"\n"
            + "./ninebark bench codec --external 'leopard=./klauspost -leopard' --coder none "
            + (options + BRIEFLY));
  }

  @Test
  @Tag("soak")
  void leopard_runs_through_the_go_example() throws Exception {
    assertThat(leopard("--scheme rs:2,2"))
        .containsPattern("RS\\(2,2\\) +leopard( +[\\d.]+ +\\S+%\\*?){3}")
        .containsPattern("RS\\(2,2\\) +any 2 .* all 10, ranks proven")
        .containsPattern("coder leopard: go1.*reedsolomon@v1.*SHA-256");
  }

  @Test
  @Tag("soak")
  void leopard_is_proven_and_timed_with_more_than_255_shards() throws Exception {
    assertThat(leopard("--scheme rs:250,10 --patterns 300 --operation encode,range"))
        .containsPattern("RS\\(250,10\\) +leopard( +[\\d.]+ +\\S+%\\*?){2}")
        .containsPattern("RS\\(250,10\\) +any 10 .* a sample of 300, ranks proven");
  }

  @Test
  @Tag("soak")
  void a_library_declares_its_lengths_and_gets_the_groups_of_any_layout() throws Exception {
    require("gcc");
    shell(
        "gcc -std=gnu23 -O2 -shared -fPIC -o groups.so deploy/src/test/resources/coders/groups.c\n"
            + "gcc -std=gnu23 -O2 -shared -fPIC -o usual.so deploy/src/test/resources/coders/xor.c");
    var text =
        shell(
            "./ninebark bench codec --library groups.so --library usual.so --coder none --svg plots"
                + " --scheme lrc:3,2,0:0,2/1 --operation repair"
                + BRIEFLY
                + " || echo exit code $?");
    assertThat(text)
        .containsPattern("LRC\\(3,2,0:0,2/1\\) +1.67 +1.60 +1.67 +\\S+ +1.6 +3\n")
        .contains(
            "any 1, 60.00 % of 2 (6 of 10)",
            "usual: supports none of these schemes", "exit code 1");
    assertThat(folder.resolve("plots/nines-by-overhead.svg"))
        .content()
        .contains("--library groups.so");
  }

  /** Runs the README's commands for a paper, without the last, which needs LaTeX. */
  private String paper(String schemes) throws Exception {
    require("gcc");
    var commands =
        Pattern.compile("```sh\n([^`]*--latex [^`]*)\n\\(cd [^`]*```")
            .matcher(Files.readString(ROOT.resolve("bench/README.md")));
    assertThat(commands.find()).isTrue();
    return shell(
        commands
            .group(1)
            .replace("'RS(12,4)' 'LRC(12,3,2)'", schemes)
            .replace("--coder isa-l,clay", "--coder table,clay")
            .replace(" --size 64KiB --forks 3", BRIEFLY));
  }

  @Test
  void an_own_lrc_is_compared_with_reed_solomon_and_clay_for_one_to_three_losses()
      throws Exception {
    paper("rs:3,3 lrc:4,2,2");
    assertThat(folder.resolve("target/paper/table-losses.tex"))
        .content()
        .containsPattern("RS\\(3,3\\) table & 2.00 & 3 & 100.00 & 3.00 & [\\d.]+ & [\\d.]+ ")
        .containsPattern("Clay\\(3,3\\) & 2.00 & 2 & 100.00 & 2.87 & [\\d.]+ & [\\d.]+ ")
        .containsPattern("LRC\\(4,2,2\\) mine & 2.00 & 1 & 100.00 & 2.50 & [\\d.]+ & [\\d.]+ ");
    shell("./ninebark bench report target/run.json --latex again");
    assertThat(folder.resolve("again/repair-traffic-by-losses.tex"))
        .hasSameTextualContentAs(folder.resolve("target/paper/repair-traffic-by-losses.tex"));
  }

  @Test
  @Tag("soak")
  void the_tables_and_figures_for_a_paper_compile_and_fit_into_their_columns() throws Exception {
    require("pdflatex");
    paper("rs:3,3 rs:6,3 lrc:4,2,2 lrc:8,2,2");
    assertThat(shell("cd target/paper && pdflatex -halt-on-error all.tex"))
        .contains("Output written on all.pdf")
        .doesNotContain("Overfull");
  }

  @Test
  @Tag("soak")
  void a_library_declares_its_reads_for_several_losses_and_noisy_speeds_are_measured_longer()
      throws Exception {
    require("gcc");
    Files.writeString(folder.resolve("uneven.c"), UNEVEN);
    shell("gcc -std=gnu23 -shared -fPIC -o uneven.so uneven.c");
    assertThat(
            shell(
                "./ninebark bench codec --library uneven.so --coder none --scheme rs:1,3 --erased 0,1"
                    + " --operation repair --size 4KiB --warmup 0s --time 1ms --iterations 3 --json a.json"))
        .containsPattern("4x uneven +4.00 +\\{0,1} +100.00 +2.00 ");
    var speed = JsonMapper.shared().readTree(folder.resolve("a.json")).at("/rows/0/speeds/0");
    assertThat(speed.at("/samples/0")).hasSize(12);
  }

  @Test
  void without_timing_all_forms_of_the_report_have_the_exact_figures_and_no_speed()
      throws Exception {
    assertThat(
            shell(
                "./ninebark bench codec --scheme lrc:4,2,1 --coder doubling --erasures 3 --no-timing --size 4KiB"
                    + " --csv out.csv --html out.html --latex paper --json a.json && ./ninebark bench report a.json"))
        .containsPattern("LRC\\(4,2,1\\) doubling +1.75 +3 +77.14 +4.00 ")
        .contains("(27 of 35)", " --no-timing ")
        .doesNotContain("GB/s", "+-", "FAILED", "Intervals");
    assertThat(Files.readAllLines(folder.resolve("out.csv"))).hasSize(2);
    assertThat(folder.resolve("out.html")).content().contains("77.14").doesNotContain("GB/s");
    assertThat(folder.resolve("paper/table-losses.tex")).content().contains("& 77.14 & 4.00");
  }

  @Test
  void the_command_in_a_report_repeats_its_run() throws Exception {
    var command = Pattern.compile("command: (.*)");
    var first =
        command.matcher(shell("./ninebark bench codec --scheme '2x' --operation encode" + BRIEFLY));
    assertThat(first.find()).isTrue();
    assertThat(shell("./" + first.group(1))).contains(first.group());
  }

  @Test
  void a_coder_that_is_wrong_crashes_or_hangs_costs_only_its_own_row() throws Exception {
    require("gcc");
    Files.writeString(folder.resolve("broken.c"), BROKEN);
    var pattern = "!strcmp(states, \"wpwp\")";
    var libraries =
        broken("wrong", pattern, "shards[2][9]++")
            + broken("crashes", pattern, "*(volatile int *) 0 = 1")
            + broken("zeros", "length > 99 && !memcmp(*shards, *shards + 1, 99)", "shards[0][9]++")
            + broken("late-wrong", "timed", "shards[0][9]++")
            + broken("late-crash", "timed", "abort()")
            + broken("late-hang", "timed", "for (;;) pause()");
    var text =
        shell(
            "./ninebark bench codec --scheme rs:2,2 --operation decode --coder table --csv out.csv"
                + (BRIEFLY + libraries)
                + " --external 'hangs=echo ok; sleep 600; :' --external 'ends=exit 3; :'"
                + " --timeout 30s || echo exit code $?");

    assertThat(text)
        .contains("exit code 1\n")
        .containsPattern("wrong, RS\\(2,2\\): decode of lost shards \\{0,2}.*byte 9 of shard 2")
        .containsPattern("crashes, RS\\(2,2\\): decode of lost shards \\{0,2}.*SEGV.*coder_decode")
        .containsPattern("zeros, RS\\(2,2\\): .*, zeros: byte 9 of shard 0")
        .containsPattern("late-wrong, RS\\(2,2\\): timing of decode.*shard 0 is wrong")
        .containsPattern("late-crash, RS\\(2,2\\): timing of decode.*crashed")
        .containsPattern("late-hang, RS\\(2,2\\): timing of decode.*hangs")
        .containsPattern("hangs, RS\\(2,2\\): encode.*hangs")
        .contains("ends, RS(2,2): start: ended with exit code 3");
    try (Stream<String> lines = Files.lines(folder.resolve("out.csv"))) {
      assertThat(lines.map(line -> line.substring(0, line.indexOf(','))))
          .containsExactly("coder", "table", "memory copy");
    }
  }

  @Test
  void a_coder_that_reads_beyond_its_buffers_gets_no_number() throws Exception {
    require("gcc");
    Files.writeString(folder.resolve("broken.c"), BROKEN);
    shell("gcc -std=gnu23 -o program deploy/src/test/resources/coders/reads-too-far.c");
    var libraries =
        broken("behind", "length % 32", "((volatile uint8_t *) shards[1])[length]")
            + broken("before", "length < 32", "((volatile uint8_t *) shards[1])[-1]")
            + broken("list", "1", "((uint8_t *volatile *) shards)[2]");
    assertThat(
            shell(
                "./ninebark bench codec --scheme 2x --operation encode --coder none --timeout 3m"
                    + (BRIEFLY + libraries)
                    + " --external ./program || echo exit code $?"))
        .containsPattern("FAILED behind, .*between unreadable pages.*SEGV.*coder_decode")
        .containsPattern("FAILED before, .*between unreadable pages.*SEGV.*coder_decode")
        .containsPattern("FAILED list, .*SEGV.*coder_decode")
        .containsPattern("FAILED program, .*between unreadable pages.*ended with exit code")
        .contains("exit code 1\n");
  }

  /** Compiles a broken coder, and returns the option that adds it. */
  private String broken(String name, String when, String fault) throws Exception {
    shell(
        "gcc -std=gnu23 -shared -fPIC -o %1$s.so '-DMARK=\"%1$s.mark\"' '-DWHEN=%2$s' '-DFAULT=%3$s' broken.c"
            .formatted(name, when, fault));
    return " --library " + name + ".so";
  }
}
