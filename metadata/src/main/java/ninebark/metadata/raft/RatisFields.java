package ninebark.metadata.raft;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.util.stream.Stream;
import ninebark.storagenode.failure.Failures;

/**
 * Reads and writes private fields of Ratis, and calls its private methods, for workarounds. With a
 * version that lacks one, the methods throw {@link IllegalStateException}.
 */
final class RatisFields {
  private RatisFields() {}

  static Object get(Object owner, String name) {
    try {
      return field(owner, name).get(owner);
    } catch (ReflectiveOperationException changed) {
      throw missing(name, changed);
    }
  }

  static void set(Object owner, String name, Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (ReflectiveOperationException changed) {
      throw missing(name, changed);
    }
  }

  /** Calls a method that has no overloads, and returns its result, which may be null. */
  static Object call(Object owner, String name, Object... arguments) throws IOException {
    try {
      var method =
          Stream.of(owner.getClass().getDeclaredMethods())
              .filter(each -> each.getName().equals(name))
              .findFirst()
              .orElseThrow(NoSuchMethodException::new);
      method.setAccessible(true);
      return method.invoke(owner, arguments);
    } catch (InvocationTargetException failed) {
      throw new IOException(Failures.describe(failed.getCause()), failed.getCause());
    } catch (ReflectiveOperationException changed) {
      throw missing(name, changed);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    var field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  private static IllegalStateException missing(String name, Exception cause) {
    return new IllegalStateException(
        "Ratis: found no field or method '%s', expected version 3.3.0".formatted(name), cause);
  }
}
