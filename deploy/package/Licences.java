import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Prints the licences and notices of all bundled libraries. Fails if one may not be distributed
 * with Ninebark, or if a notice that its licence requires is missing.
 *
 * <p>The texts come from the libraries' jars. For a jar without any, the folder {@code licences}
 * has a file named after its group. A line "Licence: NAME" there adds the text of that name.
 *
 * <p>Usage: java -cp ninebark.jar Licences.java SBOM CLASSPATH_FILE LICENCES_FOLDER
 */
final class Licences {
  /** Names of Ninebark's own licence, whose text every package has. */
  private static final Set<String> APACHE = Set.of("Apache-2.0", "AL 2.0");

  /** Other licences that permit distribution with software under the Apache License 2.0. */
  private static final Set<String> ACCEPTED =
      Set.of(
          "BSD-2-Clause",
          "BSD-3-Clause",
          "Bouncy Castle Licence",
          "EDL 1.0",
          "EPL-2.0",
          "GNU General Public License (GPL), version 2, with the Classpath exception",
          // The name of BSD-3-Clause in the description of RE2/J.
          "Go License",
          "MIT");

  private static final Pattern LEGAL_FILE =
      Pattern.compile("(?i)(?!.*(\\.class|/)$).*(licen[cs]e|notice|copying|third-party).*");
  private static final Pattern REFERENCE = Pattern.compile("(?m)^Licence: (.+)$");

  private final List<Path> jars;
  private final Path supplements;
  private final List<String> faults = new ArrayList<>();

  /** Each text once, with the libraries that have it. */
  private final Map<String, Set<String>> texts = new LinkedHashMap<>();

  private Licences(List<Path> jars, Path supplements) {
    this.jars = jars;
    this.supplements = supplements;
  }

  public static void main(String[] arguments) throws IOException {
    var classpath = Files.readString(Path.of(arguments[1])).strip().split(File.pathSeparator);
    var licences = new Licences(Stream.of(classpath).map(Path::of).toList(), Path.of(arguments[2]));
    licences.print(JsonMapper.shared().readTree(Path.of(arguments[0])).path("components"));
    if (!licences.faults.isEmpty()) {
      licences.faults.forEach(System.err::println);
      System.exit(1);
    }
  }

  private void print(JsonNode components) throws IOException {
    // Libraries with several native variants are listed once.
    var byName = new TreeMap<String, JsonNode>();
    for (var component : components) {
      if (!field(component, "group").equals("ninebark")) {
        byName.put(field(component, "group") + ":" + field(component, "name"), component);
      }
    }
    System.out.println(
        """
        # Licences

        Ninebark is published under the Apache License 2.0. Its packages contain these libraries. Where several licences
        are listed, one of them may be chosen. The Java runtime has its licences in `lib/runtime/legal`.

        | library | version | licences |
        |---|---|---|\
        """);
    for (var library : byName.entrySet()) {
      var name = library.getKey();
      var licences = licences(library.getValue());
      var version = field(library.getValue(), "version");
      System.out.printf("| %s | %s | %s |%n", name, version, String.join(", ", licences));
      boolean hasText = collectTexts(name, library.getValue());
      if (licences.stream().anyMatch(APACHE::contains)) {
        continue;
      }
      if (licences.stream().noneMatch(ACCEPTED::contains)) {
        faults.add(name + ": found licences " + licences + ", expected one of " + ACCEPTED);
      } else if (!hasText) {
        faults.add(name + ": found no notice, expected one in its jar or in " + supplements);
      }
    }
    texts.forEach(
        (text, names) ->
            System.out.printf("%n## %s%n%n````%n%s%n````%n", String.join(", ", names), text));
  }

  /** Returns true if the library has a licence text or notice. */
  private boolean collectTexts(String name, JsonNode component) throws IOException {
    var found = new ArrayList<String>();
    var group = field(component, "group");
    var folder =
        Path.of(group.replace('.', '/'), field(component, "name"), field(component, "version"));
    for (var path : jars.stream().filter(each -> each.getParent().endsWith(folder)).toList()) {
      try (var jar = new ZipFile(path.toFile())) {
        for (var entry : jar.stream().toList()) {
          if (LEGAL_FILE.matcher(entry.getName()).matches()) {
            found.add(new String(jar.getInputStream(entry).readAllBytes(), UTF_8));
          }
        }
      }
    }
    var supplement = supplements.resolve(group + ".txt");
    if (Files.exists(supplement)) {
      var notice = Files.readString(supplement);
      found.add(notice);
      for (var reference : REFERENCE.matcher(notice).results().toList()) {
        found.add(Files.readString(supplements.resolve(reference.group(1) + ".txt")));
      }
    }
    for (var text : found) {
      texts.computeIfAbsent(text.replace("\r", "").strip(), _ -> new TreeSet<>()).add(name);
    }
    return !found.isEmpty();
  }

  private static String field(JsonNode component, String name) {
    return component.path(name).asString("");
  }

  private static List<String> licences(JsonNode component) {
    var found = new ArrayList<String>();
    for (var choice : component.path("licenses")) {
      var licence = choice.path("license");
      found.add(
          choice.has("expression")
              ? choice.path("expression").asString()
              : licence.path("id").asString(licence.path("name").asString("")));
    }
    return found;
  }
}
