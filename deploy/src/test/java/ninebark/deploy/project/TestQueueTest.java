package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the queue of {@code .ci/runner} on a tiny project. The queue decides whether all other tests
 * have passed, so it must neither lose a class nor overlook a failure.
 */
@Tag("gate")
class TestQueueTest {
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  @TempDir static Path project;

  private record Run(int exitCode, String output) {}

  @BeforeAll
  static void build() throws IOException {
    var tests =
        List.of(
            source(
                "FirstTest",
                "@Test void passes() {} @Test @Disabled(\"no client\") void skips() {}"),
            source(
                "SecondTest",
                "@Test void passes() {} @Test @Tag(\"gate\") void fails() { Assertions.fail(\"wrong\"); }"),
            source(
                "ThirdIT",
                "@Test @Tag(\"quick\") void passes() {} @Test void exits() { System.exit(0); }"),
            source(
                "SetUpIT",
                "@BeforeAll static void start() { throw new Error(); } @Test void passes() {}"),
            source(
                "HangingTest",
                "@Test @Tag(\"soak\") void hangs() { new java.util.concurrent.Semaphore(0).acquireUninterruptibly(); }"));
    compile(project.resolve("module/target/test-classes"), tests);
    try (var files = Files.list(Path.of("../.ci/runner"))) {
      compile(project.resolve("target/runner"), files.filter(Files::isRegularFile).toList());
    }
    Files.writeString(project.resolve("module/target/test-class-path"), CLASS_PATH);
    Files.writeString(
        Files.createDirectory(project.resolve(".ci")).resolve("durations"),
        "quick module/ThirdIT 9 9\n");
    Files.copy(Path.of("../.ci/jvm-options"), project.resolve(".ci/jvm-options"));
  }

  private static Path source(String name, String members) throws IOException {
    var folder = Files.createDirectories(project.resolve("module/src/test/java/sample"));
    return Files.writeString(
        folder.resolve(name + ".java"),
        "package sample; import org.junit.jupiter.api.*; class %s { %s }".formatted(name, members));
  }

  private static void compile(Path output, List<Path> sources) {
    var arguments =
        new ArrayList<>(List.of("-proc:none", "-cp", CLASS_PATH, "-d", output.toString()));
    sources.forEach(source -> arguments.add(source.toString()));
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
  }

  private static Run run(String selection, String part, String... properties) throws Exception {
    var arguments = new ArrayList<>(List.of("TestQueue", selection, part, "0"));
    arguments.addAll(List.of(properties));
    return java(arguments);
  }

  private static Run java(List<String> arguments) throws Exception {
    var command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", project.resolve("target/runner").toString()));
    command.addAll(arguments);
    var process =
        new ProcessBuilder(command).directory(project.toFile()).redirectErrorStream(true).start();
    var output = process.inputReader().readAllAsString();
    return new Run(process.waitFor(), output);
  }

  @Test
  void each_class_runs_in_exactly_one_part_and_skipped_tests_are_listed() throws Exception {
    var first = run("quick", "1/2");
    var second = run("quick", "2/2");

    assertThat(List.of(first, second)).allMatch(run -> run.exitCode() == 0);
    assertThat(first.output()).contains("ok     module/ThirdIT", "1 passed, 0 failed, 0 skipped");
    assertThat(second.output())
        .contains(
            "by CPU time",
            "1 skipped in module/FirstTest: no client",
            "2 passed, 0 failed, 1 skipped");
  }

  @Test
  void a_failed_test_a_failed_set_up_and_an_exit_of_the_jvm_each_fail_the_run() throws Exception {
    var run = run("gate", "1/1");

    assertThat(run.exitCode()).isOne();
    assertThat(run.output())
        .contains(
            "FAILED in module/SecondTest: fails",
            "FAILED in module/SetUpIT",
            "FAILED in module/ThirdIT: the JVM ended with exit code 0",
            "0 passed, 3 failed");
  }

  @Test
  void a_class_that_hangs_is_stopped_and_fails_the_run() throws Exception {
    var run = run("HangingTest", "1/1", "-Dninebark.class-seconds=1");

    assertThat(run.exitCode()).isOne();
    assertThat(run.output()).contains("the class was stopped after 1 s");
  }

  @Test
  void a_name_that_selects_no_test_fails_the_run() throws Exception {
    var run = run("SecondTest#misspelled*", "1/1");

    assertThat(run.exitCode()).isOne();
    assertThat(run.output()).contains("found no test to run");
  }

  @Test
  void a_changed_file_selects_its_quick_and_slow_tests_and_no_others() throws Exception {
    Files.writeString(
        project.resolve("target/changed-files"),
        "module/src/main/java/sample/Second.java\n.ci/passes\n");
    assertThat(run("changed", "1/1").output())
        .contains("FAILED in module/SecondTest: fails", "1 passed, 1 failed, 0 skipped");
  }

  private static Path planRelease(String steps) throws IOException {
    Files.writeString(project.resolve(".ci/release-plan"), steps);
    return Files.writeString(
        Files.createDirectories(project.resolve("deploy/docs/reference"))
            .resolve("RELEASE-TESTS.md"),
        "## Version 1\n\n| a | A, `true` | old | 1 min | passed |\n");
  }

  private static Run release(String commit) throws Exception {
    return java(List.of("ReleaseRun", "2", commit));
  }

  @Test
  void release_tests_resume_with_the_steps_that_failed_were_interrupted_or_lost_their_row()
      throws Exception {
    var page =
        planRelease(
            """
            a | 1 | shared | A | true
            b | 1 | shared | B | test -e fixed
            c | 1 | shared | C | if [ ! -e fixed ]; then kill -9 $PPID; fi
            """);
    assertThat(release("first").exitCode()).isNotZero();
    assertThat(page)
        .content()
        .contains("first | 1 min | failed with exit code 1", "fi` | – | – | not run");

    Files.createFile(project.resolve("fixed"));
    assertThat(release("second").exitCode()).isZero();
    Files.writeString(
        page, Files.readString(page).replaceFirst("\\| b .*", "| by hand | – | – | passed |"));
    assertThat(release("third").exitCode()).isZero();

    assertThat(page)
        .content()
        .doesNotContain("Version 1")
        .endsWith(
            """
            ## Version 2

            3 of 3 steps have passed.

            | step | test | commit | duration | result |
            |---|---|---|---|---|
            | a | A, `true` | first | 1 min | passed |
            | b | B, `test -e fixed` | third | 1 min | passed |
            | c | C, `if [ ! -e fixed ]; then kill -9 $PPID; fi` | second | 1 min | passed |
            """);
  }

  @Test
  void chosen_steps_of_a_release_run_alone_even_if_they_have_passed() throws Exception {
    var page = planRelease("a | 1 | shared | A | true\nb | 1 | shared | B | true\n");
    assertThat(release("first").exitCode()).isZero();

    assertThat(java(List.of("-Dninebark.steps=b", "ReleaseRun", "2", "second")).exitCode())
        .isZero();
    var mistyped = java(List.of("-Dninebark.steps=a,c", "ReleaseRun", "2", "third"));

    assertThat(mistyped.exitCode()).isEqualTo(64);
    assertThat(page).content().contains("A, `true` | first", "B, `true` | second");
  }

  @Test
  void the_table_of_a_release_hides_neither_skipped_tests_nor_a_step_that_hangs() throws Exception {
    var page =
        planRelease(
            """
            some | 1 | shared | A | echo 3 passed, 0 failed, 1 skipped
            all  | 1 | shared | B | echo 0 passed, 0 failed, 2 skipped
            hang | 0 | shared | C | sleep 600
            """);
    var run = release("first");

    assertThat(run.exitCode()).isOne();
    assertThat(run.output()).contains("1 of 3 steps have passed");
    assertThat(page)
        .content()
        .contains("but skipped 1 of 4 tests", "all its tests were skipped", "its time limit");
  }

  @Test
  void a_background_step_runs_beside_shared_steps_and_outlasts_their_time_limit() throws Exception {
    var page =
        planRelease(
            """
            a | 1 | background | A | until [ -e shared ]; do sleep 0.1; done; sleep 1; touch ended
            b | 0 | shared     | B | sleep 600
            c | 1 | shared     | C | touch shared; echo Result: 7 files
            d | 1 | alone      | D | test -e ended
            """);

    assertThat(release("first").output()).contains("a: passed", "b: failed", "d: passed");
    assertThat(page).content().contains("| passed; 7 files |");
  }

  @Test
  void a_step_for_which_the_time_does_not_suffice_stays_due() throws Exception {
    var page = planRelease("a | 30 | shared | A | true\nb | 1 | shared | B | true\n");
    assertThat(release("first").exitCode()).isZero();

    var run =
        java(List.of("-Dninebark.steps=a,b", "-Dninebark.minutes=20", "ReleaseRun", "2", "second"));

    assertThat(run.exitCode()).isOne();
    assertThat(page).content().contains("A, `true` | – | – | not run", "B, `true` | second");
  }

  @Test
  void the_real_release_tests_are_planned_for_at_most_eleven_hours() throws IOException {
    var minutes =
        Files.readAllLines(Path.of("../.ci/release-plan")).stream()
            .filter(line -> !line.startsWith("#") && !line.contains("| background |"))
            .mapToInt(line -> Integer.parseInt(line.split("\\|", -1)[1].strip()));

    assertThat(minutes.sum()).isBetween(1, 660);
  }
}
