package ninebark.bench.units;

import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads sizes such as {@code 64KiB} from options of commands. */
public final class ByteSizeConverter implements ITypeConverter<ByteSize> {
  @Override
  public ByteSize convert(String text) {
    try {
      return ByteSize.parse(text);
    } catch (IllegalArgumentException invalid) {
      throw new TypeConversionException(Failures.describe(invalid));
    }
  }
}
