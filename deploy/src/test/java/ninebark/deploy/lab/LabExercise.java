package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import ninebark.erasure.durability.Figures;

/**
 * One exercise of the lab, read from the source of the page. Each number in digits must be
 * accounted for: in the questions as an input that the test uses, in the answers as a result that
 * the test computes.
 */
final class LabExercise {
  private static final Path SOURCE =
      Path.of("durability/src/main/resources/ninebark/deploy/durability/exercises.html");
  private static final Pattern NUMBER = Pattern.compile("\\d+(?:,\\d{3})*(?:\\.\\d+)?(?:e-?\\d+)?");

  /** Digits that are no numbers: those of tags and of the names of codes. */
  private static final Pattern NAMES = Pattern.compile("<[^>]*>|RS\\([\\d,]+\\)|\\dx");

  private static final Pattern ARTICLE = Pattern.compile("(?s)<article.*?</h2>(.*?)</article>");
  private static final Pattern ANSWER = Pattern.compile("(?s)<p class=\"answer\">(.*?)</p>");

  private final String questions;
  private final Map<Integer, List<String>> written = new TreeMap<>();
  private final Set<String> inputs = new HashSet<>();
  private final Map<Integer, List<String>> computed = new TreeMap<>();

  LabExercise(int number) throws IOException {
    var article =
        ARTICLE.matcher(Files.readString(SOURCE)).results().toList().get(number - 1).group(1);
    questions = ANSWER.matcher(article).replaceAll("");
    for (var answer : ANSWER.matcher(article).results().toList()) {
      written.put(written.size() + 1, numbers(answer.group(1)));
    }
    assertThat(Pattern.compile("<li\\b").matcher(article).results())
        .as("questions, each with one answer")
        .hasSize(written.size());
  }

  private static List<String> numbers(String text) {
    return NUMBER
        .matcher(NAMES.matcher(text).replaceAll(" "))
        .results()
        .map(MatchResult::group)
        .toList();
  }

  /** Returns the exercise without its answers, as HTML. */
  String questions() {
    return questions;
  }

  /** Returns a number that the questions must give. */
  double given(String number) {
    assertThat(numbers(questions)).contains(number);
    use(number);
    return Double.parseDouble(number.replace(",", ""));
  }

  /** Notes that the test has used the numbers of a text of the questions. */
  void use(String text) {
    inputs.addAll(numbers(text));
  }

  /** Notes all numbers of an answer in their order, as values or inside texts. */
  void answer(int step, Object... results) {
    computed.put(
        step,
        Arrays.stream(results)
            .map(one ->
                one instanceof Number value ? Figures.number(value.doubleValue()) : one.toString())
            .flatMap(text -> numbers(text).stream())
            .toList());
  }

  void requireAllNumbers() {
    assertThat(written.toString()).as("numbers of the answers").isEqualTo(computed.toString());
    assertThat(numbers(questions)).as("numbers of the questions").isSubsetOf(inputs);
  }
}
