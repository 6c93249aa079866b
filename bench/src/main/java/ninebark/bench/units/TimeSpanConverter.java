package ninebark.bench.units;

import java.time.Duration;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.TimeSpan;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads durations such as {@code 30s} from options of commands. */
public final class TimeSpanConverter implements ITypeConverter<Duration> {
  @Override
  public Duration convert(String text) {
    try {
      return TimeSpan.parse(text);
    } catch (IllegalArgumentException invalid) {
      throw new TypeConversionException(Failures.describe(invalid));
    }
  }
}
