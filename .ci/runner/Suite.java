import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A selection of tests by their tags. CONTRIBUTING.md explains when a test gets which tag. */
enum Suite {
  /** What {@code ./ninebark test} runs. */
  QUICK("!gate & !soak", "quick"),
  /** What {@code ./ninebark test --all} adds to {@link #QUICK}. */
  GATE("gate & !soak", "!quick & !soak"),
  /** The tests of both suites above that concern the files in {@code target/changed-files}. */
  CHANGED("!soak", "!soak"),
  /**
   * The long tests, and at full length or with new seeds those that have a fixed form in the gate.
   */
  SOAK("soak", "soak & !endurance");

  private static final String ANY_TAG = "any() | none()";
  private static final List<String> ALL_METHODS = List.of("*");

  /** The gate installs ISA-L after the quick tests, and repeats these to cover that coder too. */
  private static final String CODEC_TESTS = "ninebark\\.erasure\\.\\w+";

  /** These classes check all sources or documents, without naming them. */
  private static final List<String> GENERAL_CHECKS =
      List.of("CommandLinesTest", "LinksTest", "ModuleDependenciesTest", "TestHabitsTest");

  private final String unitTags;
  private final String integrationTags;

  Suite(String unitTags, String integrationTags) {
    this.unitTags = unitTags;
    this.integrationTags = integrationTags;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns a job for each test class below the project's root. Only JUnit reads the tags, so many
   * of these jobs will turn out to have no test.
   */
  List<Job> jobs(Path root) throws IOException {
    var jobs = new ArrayList<Job>();
    for (var found : this == CHANGED ? concernedByChanges(root) : TestClass.findAll(root)) {
      jobs.add(found.job(false, tags(found), ALL_METHODS));
      if (this == GATE && found.mentions("Tag(\"split\")")) {
        jobs.add(found.job(true, "split & !soak", ALL_METHODS));
      } else if (this == SOAK && found.name().contains(".conformance.")) {
        jobs.add(found.job(true, ANY_TAG, ALL_METHODS));
      }
    }
    return jobs;
  }

  /** Returns the classes that name a changed file. Each class names at least itself. */
  private static List<TestClass> concernedByChanges(Path root) throws IOException {
    var names = new ArrayList<>(GENERAL_CHECKS);
    for (var file : Files.readAllLines(root.resolve("target/changed-files"))) {
      var name = Path.of(file).getFileName().toString();
      // The names of scripts, such as "test", are too common without their slash.
      names.add(Pattern.quote(name.contains(".") ? name.replace(".java", "") : "/" + name));
    }
    var anyName = Pattern.compile("(?:\\b|(?=/))(?:" + String.join("|", names) + ")(?:Test)?\\b");
    var concerned = new ArrayList<TestClass>();
    for (var found : TestClass.findAll(root)) {
      if (anyName.matcher(Files.readString(found.source())).find()) {
        concerned.add(found);
      }
    }
    return concerned;
  }

  private String tags(TestClass found) throws IOException {
    if (this == GATE && found.name().matches(CODEC_TESTS)) {
      return "!soak";
    }
    if (this == SOAK
        && (found.mentions(".fixture.Soak;")
            || found.mentions("Seeds.choose(")
            || found.mentions("@Property"))) {
      return "!endurance";
    }
    return found.name().endsWith("IT") ? integrationTags : unitTags;
  }

  /**
   * Returns the jobs for a name from the command line, whatever their tags are.
   *
   * @param name a class, optionally with methods: {@code PolicyTest#a_deny*+an_allow*}
   */
  static List<Job> named(Path root, String name) throws IOException {
    var parts = name.split("#", 2);
    var methods = parts.length == 2 ? List.of(parts[1].split("\\+")) : ALL_METHODS;
    return TestClass.findAll(root).stream()
        .filter(found -> found.name().matches(".*\\." + ClassRunner.regexOf(parts[0])))
        .map(found -> found.job(false, ANY_TAG, methods))
        .toList();
  }

  /** Found by its source, because the build leaves the classes of deleted sources behind. */
  private record TestClass(String module, String name, Path source) {
    static List<TestClass> findAll(Path root) throws IOException {
      var found = new ArrayList<TestClass>();
      var deploy = root.resolve("deploy");
      try (var modules =
          Stream.concat(
              Files.list(root), Files.isDirectory(deploy) ? Files.list(deploy) : Stream.empty())) {
        for (var module : modules.sorted().toList()) {
          var sources = module.resolve("src/test/java");
          if (!Files.isDirectory(sources)) {
            continue;
          }
          try (var files = Files.walk(sources)) {
            for (var file : files.sorted().toList()) {
              var path = sources.relativize(file).toString();
              if (path.endsWith("Test.java") || path.endsWith("IT.java")) {
                var name = path.substring(0, path.lastIndexOf('.')).replace('/', '.');
                found.add(new TestClass(root.relativize(module).toString(), name, file));
              }
            }
          }
        }
      }
      return found;
    }

    boolean mentions(String text) throws IOException {
      return Files.readString(source).contains(text);
    }

    Job job(boolean hasSplitIndex, String tags, List<String> methods) {
      return new Job(new Job.Jvm(module, hasSplitIndex), name, tags, methods);
    }
  }
}
