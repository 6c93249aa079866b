package ninebark.metadata.raft;

/** Lets tests reach the parts of a replica. */
public final class PrivateFields {
  private PrivateFields() {}

  public static Object get(Object owner, String name) {
    try {
      var field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException renamed) {
      throw new IllegalStateException(renamed);
    }
  }
}
