package ninebark.deploy.setup.text;

import java.util.Comparator;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Sorts names as people count, so that {@code d2} comes before {@code d10}. */
public final class NaturalOrder {
  private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

  private NaturalOrder() {}

  public static <T> Comparator<T> of(Function<T, String> name) {
    return Comparator.comparing(
        one ->
            NUMBER
                .matcher(name.apply(one))
                .replaceAll(digits -> "0".repeat(18 - digits.group().length()) + digits.group()));
  }
}
