package ninebark.deploy.simulation;

import java.io.Serial;
import java.security.Provider;
import java.security.SecureRandomSpi;
import java.security.Security;
import java.util.Random;

/** The source of all secure random numbers, also of ids, in a simulation. */
public final class SimulatedRandom extends SecureRandomSpi {
  @Serial private static final long serialVersionUID = 1L;

  private static Random random = new Random(0);

  /** Makes this the JDK's first choice. */
  public static void install() {
    var provider =
        new Provider("Simulation", "1", "random numbers that a seed decides") {
          @Serial private static final long serialVersionUID = 1L;
        };
    provider.put("SecureRandom.Simulated", SimulatedRandom.class.getName());
    Security.insertProviderAt(provider, 1);
  }

  static void reset(long seed) {
    random = new Random(seed);
  }

  @Override
  protected void engineSetSeed(byte[] seed) {
    // The seed of the simulation decides.
  }

  @Override
  protected void engineNextBytes(byte[] bytes) {
    random.nextBytes(bytes);
  }

  @Override
  protected byte[] engineGenerateSeed(int count) {
    var bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }
}
