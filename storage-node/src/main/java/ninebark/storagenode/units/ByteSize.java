package ninebark.storagenode.units;

import com.google.re2j.Pattern;
import java.math.BigDecimal;
import java.util.Locale;
import ninebark.storagenode.text.Texts;

/**
 * A number of bytes, written {@code 4096}, {@code 4KiB}, {@code 1.5 MiB} or {@code 64 MB} in
 * configuration files and on the command line.
 */
public record ByteSize(long bytes) {
  private static final Pattern FORM =
      Pattern.compile("([0-9]{1,15}(?:\\.[0-9]{1,6})?)\\s*(?:([kmgtp])(i?)(b?)|b?)");
  private static final String LETTERS = "kmgtp";

  public ByteSize {
    if (bytes < 0) {
      throw new IllegalArgumentException("a size: found " + bytes + ", expected 0 or more");
    }
  }

  /**
   * Reads a size. Units with an {@code i} and single letters count in 1,024; {@code kB}, {@code
   * MB}, {@code GB}, {@code TB} and {@code PB} count in 1,000. An exception has a message for the
   * user.
   */
  public static ByteSize parse(String text) {
    var form = FORM.matcher(Texts.lowerCase(text.strip()));
    if (!form.matches()) {
      throw invalid(text);
    }
    long factor = 1;
    if (form.group(2) != null) {
      boolean decimal = form.group(3).isEmpty() && !form.group(4).isEmpty();
      for (int i = 0; i <= LETTERS.indexOf(form.group(2)); i++) {
        factor *= decimal ? 1000 : 1024;
      }
    }
    try {
      return new ByteSize(
          new BigDecimal(form.group(1)).multiply(BigDecimal.valueOf(factor)).longValueExact());
    } catch (ArithmeticException tooLargeOrFraction) {
      throw invalid(text);
    }
  }

  private static IllegalArgumentException invalid(String text) {
    return new IllegalArgumentException(
        "found '" + text + "', expected a size such as 4096, 64 KiB or 1.5 MiB");
  }

  /** Returns the shortest exact form with a binary unit, otherwise one rounded to a tenth. */
  @Override
  public String toString() {
    var units = new String[] {"B", "KiB", "MiB", "GiB", "TiB"};
    int unit = 0;
    double value = bytes;
    while (unit < units.length - 1 && value >= 1024) {
      value /= 1024;
      unit++;
    }
    return value == Math.rint(value)
        ? String.format(Locale.ROOT, "%.0f%s", value, units[unit])
        : String.format(Locale.ROOT, "%.1f%s", value, units[unit]);
  }
}
