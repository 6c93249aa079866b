package ninebark.erasure.durability;

/**
 * The number of shards that are fsynced when a write is acknowledged. The code's full tolerance
 * holds at that moment only if all n are fsynced.
 */
public record Acknowledgement(Redundancy redundancy, int fsyncedShards) {
  public Acknowledgement {
    if (fsyncedShards < redundancy.k() || fsyncedShards > redundancy.n()) {
      throw new IllegalArgumentException(
          "acknowledgement of a write of %s needs %s to %s fsynced shards, found %s"
              .formatted(redundancy.label(), redundancy.k(), redundancy.n(), fsyncedShards));
    }
  }

  /**
   * Returns how many shards may be lost directly after the acknowledgement, before the others are
   * written: {@code w-k} for {@code w} fsynced shards.
   */
  public int remainingRedundancyAtFirst() {
    return Math.min(redundancy.tolerance(), fsyncedShards - redundancy.k());
  }
}
