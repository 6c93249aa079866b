package ninebark.deploy.releases;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the commands and servers of this build and of each release can read each other's
 * JSON. That also keeps the fields that the commands print with {@code --json}.
 *
 * <p>The file of a release is a copy of {@code target/admin.txt} and is never generated again. Edit
 * it only to follow a renamed class, whose name is the first part of each path, or another Java
 * type of the same text in JSON.
 */
@Tag("gate")
class ReleasedAdminDocumentsTest {
  private static final String SEPARATOR = ": ";

  /** The types for which a reader has 0 or an empty value if the field is missing. */
  private static final String HAS_EMPTY_VALUE =
      "boolean|int|long|double|String|record|Optional|List|Set|(Sorted)?Map by .*";

  private static SortedMap<String, String> current;

  @BeforeAll
  static void describe() throws IOException, ClassNotFoundException {
    current = AdminDocuments.describe();
    Files.write(
        Path.of("target/admin.txt"),
        current.entrySet().stream()
            .map(each -> each.getKey() + SEPARATOR + each.getValue())
            .toList());
  }

  /**
   * An enum may not even grow, because a released command fails at a constant that is new to it.
   */
  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void released_fields_keep_their_names_and_types(String release) throws IOException {
    var released = read(release);
    assertThat(released).containsKey("StatusView.health");
    assertThat(released.entrySet())
        .filteredOn(field -> !field.getValue().equals(current.get(field.getKey())))
        .as("released fields that differ in target/admin.txt")
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void fields_that_a_release_does_not_send_have_an_empty_value(String release) throws IOException {
    var released = read(release);
    assertThat(current.entrySet())
        .filteredOn(field -> isMissing(field.getKey(), released))
        .filteredOn(field -> !field.getValue().matches(HAS_EMPTY_VALUE))
        .as("new fields that would be null; make them Optional")
        .isEmpty();
  }

  /** Returns true if a reader needs a value for this path, and a release does not send one. */
  private static boolean isMissing(String path, Map<String, String> released) {
    if (released.containsKey(path) || !path.contains(".") || path.endsWith("*")) {
      return false;
    }
    var parent = path.substring(0, path.lastIndexOf('.'));
    return released.containsKey(parent) || isMissing(parent, released);
  }

  private static Map<String, String> read(String release) throws IOException {
    var types = new TreeMap<String, String>();
    for (var line : Files.readAllLines(ReleaseSample.RELEASES.resolve(release + "/admin.txt"))) {
      var parts = line.split(SEPARATOR, 2);
      types.put(parts[0], parts[1]);
    }
    return types;
  }
}
