package ninebark.deploy.admin.durability;

import com.google.re2j.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads percentages from options, with or without their sign: {@code 1.6} or {@code 1.6%}. */
final class PercentConverter implements ITypeConverter<Double> {
  private static final Pattern FORM =
      Pattern.compile("((?:\\d+\\.?\\d*|\\.\\d+)(?:[eE][+-]?\\d+)?) ?%?");

  @Override
  public Double convert(String text) {
    var match = FORM.matcher(text.strip());
    if (!match.matches()) {
      throw new TypeConversionException(
          "found '" + text + "', expected a percentage such as 1.6 or 1.6%");
    }
    return Double.valueOf(match.group(1));
  }
}
