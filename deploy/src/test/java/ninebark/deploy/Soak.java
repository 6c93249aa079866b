package ninebark.deploy;

/** Chooses the length of tests that run briefly in the gate, and at length as soak tests. */
final class Soak {
  private static final boolean IS_ON = Boolean.getBoolean("ninebark.soak");

  private Soak() {}

  static <T> T choose(T inGate, T inSoak) {
    return IS_ON ? inSoak : inGate;
  }
}
