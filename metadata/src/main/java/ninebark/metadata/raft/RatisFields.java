package ninebark.metadata.raft;

import java.lang.reflect.Field;

/**
 * Reads and writes private fields of Ratis, for workarounds. With a version that lacks a field, the
 * methods throw {@link IllegalStateException}.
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

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    var field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  private static IllegalStateException missing(String name, Exception cause) {
    return new IllegalStateException(
        "Ratis: found no field '%s', expected version 3.3.0".formatted(name), cause);
  }
}
