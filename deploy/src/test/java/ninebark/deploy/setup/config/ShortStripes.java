package ninebark.deploy.setup.config;

import java.util.Optional;
import ninebark.storagenode.stripe.StripeConfig;

/** Shortens the stripes of a store, so that a small upload is already written as a pack. */
public final class ShortStripes {
  public static final int STRIPE_BYTES = 128 << 10;
  private static final long PACK_MEMORY_BYTES = 256 << 20;

  private ShortStripes() {}

  public static NinebarkConfig in(NinebarkConfig config) {
    var stripes = config.stripes();
    var usual = stripes.internal();
    var shortened =
        new StripeConfig.Internal(
            STRIPE_BYTES,
            STRIPE_BYTES / 2,
            usual.pieceBytes(),
            usual.writeTimeout(),
            usual.diskWait(),
            usual.readTimeout(),
            usual.minHedgeDelay(),
            usual.hedgePercent(),
            usual.breakerDelay(),
            usual.maxBreakerDelay());
    return config.withMemory(
        new StripeConfig(
            stripes.writeMemoryBytes(),
            Optional.of(PACK_MEMORY_BYTES),
            stripes.readMemoryBytes(),
            stripes.cache(),
            shortened),
        config.metadataCacheBytes());
  }
}
