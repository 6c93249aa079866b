package ninebark.deploy.setup.text;

import com.google.re2j.Pattern;
import java.util.Comparator;
import java.util.function.Function;
import ninebark.storagenode.text.Texts;

/** Sorts names as people count, so that {@code d2} comes before {@code d10}. */
public final class NaturalOrder {
  private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

  private NaturalOrder() {}

  public static <T> Comparator<T> of(Function<T, String> name) {
    return Comparator.comparing(one ->
        Texts.replace(
            name.apply(one), NUMBER, digits -> "0".repeat(18 - digits.length()) + digits));
  }
}
