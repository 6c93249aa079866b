package ninebark.metadata.raft;

/** Lets tests reach the parts of a replica. */
final class PrivateFields {
  private PrivateFields() {}

  static Object get(Object owner, String name) {
    try {
      var field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException renamed) {
      throw new IllegalStateException(renamed);
    }
  }
}
