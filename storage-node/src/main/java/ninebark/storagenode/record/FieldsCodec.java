package ninebark.storagenode.record;

import static java.lang.invoke.MethodType.methodType;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import ninebark.storagenode.failure.Failures;

/**
 * Encodes the records of one class as a field count and the fields. Reflection is used once per
 * class; afterwards method handles cost a few nanoseconds per field.
 */
final class FieldsCodec implements ValueCodec {
  private static final MethodHandles.Lookup LOOKUP = MethodHandles.lookup();

  private final String name;
  private final Field[] fields;

  private final Class<?> raw;

  /**
   * Null until the first record is read, because the JVM generates several classes for this handle,
   * and a start reads few kinds of records. Threads that race create equivalent handles.
   */
  private volatile MethodHandle constructor;

  /** The number of fields of the first version, which are always written. */
  private final int requiredCount;

  /**
   * @param accessor takes a record and returns its field, both as objects
   * @param absent for a field added later: the value that is not written
   */
  private record Field(ValueCodec codec, MethodHandle accessor, int level, Object absent) {
    Object of(Object value) {
      try {
        return (Object) accessor.invokeExact(value);
      } catch (RuntimeException | Error e) {
        throw e;
      } catch (Throwable e) {
        throw new IllegalStateException("record accessor failed", e);
      }
    }
  }

  FieldsCodec(Type type) {
    raw = ValueCodecs.raw(type);
    var bindings = BoundType.bindings(type);
    var components = raw.getRecordComponents();

    name = raw.getSimpleName();
    fields = new Field[components.length];
    int first = 0;
    try {
      var lookup = MethodHandles.privateLookupIn(raw, LOOKUP);

      for (int at = 0; at < fields.length; at++) {
        var component = components[at];
        int level = ValueCodecs.level(component.getAnnotation(Since.class));
        if (level == Since.FIRST) {
          if (first < at) {
            throw new IllegalArgumentException(
                raw + ": " + component.getName() + " must not follow fields that were added later");
          }
          first++;
        }
        fields[at] =
            new Field(
                ValueCodecs.of(BoundType.resolve(component.getGenericType(), bindings)),
                lookup
                    .unreflect(component.getAccessor())
                    .asType(methodType(Object.class, Object.class)),
                level,
                level == Since.FIRST ? "" : ValueCodecs.absentValue(component.getType()));
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(raw + ": its package is not open to this class", e);
    }
    requiredCount = first;
  }

  @Override
  public void write(RecordWriter to, Object value) {
    int count = fields.length;
    while (count > requiredCount && fields[count - 1].of(value).equals(fields[count - 1].absent)) {
      count--;
    }
    to.write(count);
    for (int at = 0; at < count; at++) {
      var field = fields[at];
      to.require(field.level);
      field.codec.write(to, field.of(value));
    }
  }

  @Override
  public Object read(RecordReader from) throws IOException {
    int count = from.readByte();
    if (count < requiredCount || count > fields.length) {
      throw new RecordDecodingException(
          "%s: %s fields, expected %s; it was written by another version of Ninebark"
              .formatted(name, count, fields.length));
    }
    var values = new Object[fields.length];
    for (int at = 0; at < values.length; at++) {
      values[at] = at < count ? fields[at].codec.read(from) : fields[at].absent;
    }
    var create = constructor();
    try {
      return (Object) create.invokeExact(values);
    } catch (RuntimeException e) {
      throw new RecordDecodingException(name + ": " + Failures.describe(e), e);
    } catch (Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("record constructor failed", e);
    }
  }

  /** Returns a handle that takes the values of all fields as an array. */
  private MethodHandle constructor() {
    var known = constructor;
    if (known == null) {
      var types =
          Arrays.stream(raw.getRecordComponents())
              .map(RecordComponent::getType)
              .toArray(Class<?>[]::new);
      try {
        known =
            MethodHandles.privateLookupIn(raw, LOOKUP)
                .findConstructor(raw, methodType(void.class, types))
                .asSpreader(Object[].class, types.length)
                .asType(methodType(Object.class, Object[].class));
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(raw + ": found no canonical constructor", e);
      }
      constructor = known;
    }
    return known;
  }
}
