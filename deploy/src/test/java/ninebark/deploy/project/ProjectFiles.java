package ninebark.deploy.project;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The sources and pages of the project, without the results of builds. */
public final class ProjectFiles {
  static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  private ProjectFiles() {}

  private static List<Path> modules() throws IOException {
    return Pattern.compile("<module>([^<]+)</module>")
        .matcher(Files.readString(ROOT.resolve("pom.xml")))
        .results()
        .map(module -> ROOT.resolve(module.group(1)))
        .toList();
  }

  /** Returns the folders with the compiled classes of the product, one for each module. */
  public static List<Path> classFolders() throws IOException {
    return modules().stream()
        .filter(module -> Files.isDirectory(module.resolve("src/main/java")))
        .map(module -> module.resolve("target/classes"))
        .toList();
  }

  /** Returns the Java files of the product. */
  public static List<Path> mainSources() throws IOException {
    return sourcesIn("src/main/java");
  }

  /** Returns the Java files of the tests and of their fixtures. */
  public static List<Path> testSources() throws IOException {
    return sourcesIn("src/test/java");
  }

  /**
   * Returns the matches of a pattern in some sources, each with the name of its file.
   *
   * @param exempt a pattern for the ends of paths that are skipped, without {@code .java}
   */
  static List<String> find(List<Path> sources, String forbidden, String exempt) throws IOException {
    var pattern = Pattern.compile(forbidden);
    var found = new ArrayList<String>();
    for (var file : sources) {
      var name = "/" + ROOT.relativize(file);
      if (!name.matches(".*/(?:" + exempt + ")\\.java")) {
        pattern
            .matcher(Files.readString(file))
            .results()
            .forEach(hit -> found.add(name + ": " + hit.group()));
      }
    }
    return found;
  }

  private static List<Path> sourcesIn(String folder) throws IOException {
    var roots = modules().stream().map(module -> module.resolve(folder)).toList();
    return endingWith(".java").stream()
        .filter(file -> roots.stream().anyMatch(file::startsWith))
        .toList();
  }

  public static List<Path> endingWith(String... endings) throws IOException {
    var found = new ArrayList<Path>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            var name = folder.getFileName().toString();
            boolean isOurs =
                folder.equals(ROOT) || !(name.equals("target") || name.startsWith("."));
            return isOurs ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            for (var ending : endings) {
              if (file.toString().endsWith(ending)) {
                found.add(file);
              }
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return found;
  }
}
