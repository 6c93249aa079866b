package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.erasure.durability.Figures;

/**
 * One exercise of the lab's guide with its answers. Each number in digits must be accounted for: in
 * the guide as an input that the test uses, in the answers as a result that the test computes.
 */
final class LabExercise {
  private static final Pattern NUMBER = Pattern.compile("\\d+(?:,\\d{3})*(?:\\.\\d+)?(?:e-?\\d+)?");

  /** Names with digits: steps, exercises with their links, and codes. */
  private static final Pattern NAMES =
      Pattern.compile(
          "\\*\\*\\d\\.\\d\\*\\*|\\[Exercise \\d]\\([^)]*\\)|(?:RS|LRC)\\([\\d,]+\\)|\\dx");

  private static final Pattern STEP =
      Pattern.compile("(?ms)^- \\*\\*\\d\\.(\\d)\\*\\*(.*?)(?=^- \\*\\*|\\z)");

  private final String guide;
  private final String answers;
  private final Set<String> inputs = new HashSet<>();
  private final Map<Integer, List<String>> computed = new TreeMap<>();

  LabExercise(int number) throws IOException {
    guide = section("README.md", number);
    answers = section("ANSWERS.md", number);
  }

  private static String section(String file, int number) throws IOException {
    var section =
        Pattern.compile("(?ms)^## Exercise " + number + ":[^\\n]*(.*?)(?=^## |\\z)")
            .matcher(Files.readString(LabBrowser.DOCUMENTS.resolve(file)));
    assertThat(section.find()).as("exercise %d in %s", number, file).isTrue();
    return section.group(1);
  }

  private static List<String> numbers(String text) {
    return NUMBER
        .matcher(NAMES.matcher(text).replaceAll(" "))
        .results()
        .map(MatchResult::group)
        .toList();
  }

  private static Map<Integer, List<String>> steps(String section) {
    return STEP.matcher(section)
        .results()
        .collect(
            Collectors.toMap(
                step -> Integer.valueOf(step.group(1)),
                step -> numbers(step.group(2)),
                (one, _) -> one,
                TreeMap::new));
  }

  String guide() {
    return guide;
  }

  /** Returns a number that the guide must give. */
  double given(String number) {
    assertThat(numbers(guide)).contains(number);
    use(number);
    return Double.parseDouble(number.replace(",", ""));
  }

  /** Notes that the test has used the numbers of a text of the guide. */
  void use(String text) {
    inputs.addAll(numbers(text));
  }

  /** Notes all numbers of an answer in their order, as values or inside texts. */
  void answer(int step, Object... results) {
    computed.put(
        step,
        Arrays.stream(results)
            .map(
                one ->
                    one instanceof Number value
                        ? Figures.number(value.doubleValue())
                        : one.toString())
            .flatMap(text -> numbers(text).stream())
            .toList());
  }

  void requireAllNumbers() {
    assertThat(steps(answers).toString())
        .as("numbers of the answers")
        .isEqualTo(computed.toString());
    assertThat(steps(guide).keySet()).as("steps of the guide").isEqualTo(computed.keySet());
    assertThat(numbers(guide)).as("numbers of the guide").isSubsetOf(inputs);
  }
}
