package ninebark.storagenode.record;

import java.io.IOException;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.util.List;
import ninebark.storagenode.failure.Failures;

/**
 * Encodes records as bytes, in a format derived from their declared types. The bytes contain no
 * class names except the cases of sealed interfaces.
 *
 * <pre>
 * boolean   1 byte                int   4 bytes                  long      8 bytes (big-endian)
 * count     7 bits a byte, the lowest first; all bytes but the last have the highest bit set
 * String    count, UTF-8          byte[]   count, bytes          UUID      16 bytes
 * Instant, Duration   seconds (8), nanoseconds (4)               enum      its name, as a String
 * Optional  0, or 1 and the value                                List      count, values
 * Set, Map  count, then values, or each key with its value, in the order of their bytes
 * record    count of fields (1), the fields in order
 * sealed    name of the case, as a String, then the case; the name of a case that is declared in
 *           the sealed interface begins there: PutObject$Stored
 * </pre>
 *
 * <p>Types grow by new cases, new constants and new fields at the end of a record, each marked with
 * {@link Since}. A new field is not written while it is false, zero or empty, so builds that do not
 * know it can still read the record. {@link RecordWriter#level} returns the feature level that a
 * reader needs. Equal values have equal bytes.
 *
 * <p>Threads: safe for any number.
 */
public final class RecordCodec<T> {
  private final ValueCodec codec;
  private final String name;

  private RecordCodec(Type type) {
    this.codec = ValueCodecs.of(type);
    this.name = ValueCodecs.raw(type).getSimpleName();
  }

  public static <T> RecordCodec<T> of(Class<? super T> type) {
    return new RecordCodec<>(type);
  }

  /** Returns the codec of a generic type whose argument is only known at run time. */
  public static <T> RecordCodec<T> of(Class<? super T> generic, Type argument) {
    return new RecordCodec<>(new BoundType(generic, List.of(argument)));
  }

  public void write(RecordWriter to, T value) {
    codec.write(to, value);
  }

  public byte[] encode(T value) {
    var to = new RecordWriter(256);
    write(to, value);
    return to.toArray();
  }

  /** Reads one value and leaves the bytes after it. Fails if a newer build wrote them. */
  @SuppressWarnings("unchecked") // The codec was derived from the type.
  public T read(RecordReader from) throws IOException {
    try {
      return (T) codec.read(from);
    } catch (DateTimeException | ArithmeticException e) {
      throw new RecordDecodingException(name + ": " + Failures.describe(e), e);
    }
  }

  /** Reads a value that must end where the bytes do. */
  public T decode(RecordReader from) throws IOException {
    var value = read(from);
    if (from.remaining() > 0) {
      throw new RecordDecodingException(
          name + ": " + from.remaining() + " bytes after the end of the value");
    }
    return value;
  }

  public T decode(byte[] bytes) throws IOException {
    return decode(new RecordReader(bytes));
  }
}
