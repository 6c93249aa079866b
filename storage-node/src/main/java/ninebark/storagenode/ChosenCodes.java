package ninebark.storagenode;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.storagenode.record.Since;

/**
 * The erasure codes that were chosen for the storage classes of a store. They are part of the
 * cluster map, because the best choice depends on the codes in which the data is stored already.
 *
 * @param byClass the codes of each storage class whose configuration names no scheme
 * @param keepsSpare true if stripes should survive the loss of an AZ and one more disk. No move may
 *     then take that spare shard from a placement group that has it
 * @param isOfSingleServer true if the store is not a cluster
 * @param demands a digest of the settings for which the codes were chosen; empty if it is unknown.
 *     If the settings differ now, {@code status} offers new codes
 * @param parities the number of parity shards that the owner chose instead of a goal of durability,
 *     by storage class
 * @param protections what the groups of a cluster were last planned to survive. For a scheme that
 *     is not listed, that is what its weakest group survives
 */
public record ChosenCodes(
    Map<String, Schemes> byClass,
    boolean keepsSpare,
    @Since(3) boolean isOfSingleServer,
    @Since(3) String demands,
    @Since(4) Map<String, Integer> parities,
    @Since(5) List<Protection> protections) {

  /** The state of a cluster before any choice. */
  public static final ChosenCodes NONE = new ChosenCodes(Map.of(), false);

  /** The schemes for uploads and for data older than a day. */
  public record Schemes(Scheme upload, Scheme longTerm) {}

  /**
   * The failures that all groups of a scheme must survive wherever the number of disks allows it,
   * even if that costs space.
   *
   * @param mostInAz the shards in one AZ. What they leave of the parity may fail beside that AZ
   */
  public record Protection(
      Scheme scheme, int azCount, int mostInAz, int rackCount, int machineCount) {
    public static Protection none(Scheme scheme) {
      return new Protection(scheme, 0, scheme.n(), 0, 0);
    }

    /** Returns this protection, or more if that is needed to survive so many AZs. */
    public Protection withAzs(int count) {
      return or(new Protection(scheme, count, scheme.n(), 0, 0));
    }

    /** Returns what either protection has. */
    public Protection or(Protection other) {
      return new Protection(
          scheme,
          Math.max(azCount, other.azCount),
          Math.min(mostInAz, other.mostInAz),
          Math.max(rackCount, other.rackCount),
          Math.max(machineCount, other.machineCount));
    }

    /** Returns what both protections have. */
    public Protection and(Protection other) {
      return new Protection(
          scheme,
          Math.min(azCount, other.azCount),
          Math.max(mostInAz, other.mostInAz),
          Math.min(rackCount, other.rackCount),
          Math.min(machineCount, other.machineCount));
    }
  }

  public ChosenCodes {
    protections = List.copyOf(protections);
    byClass = Map.copyOf(byClass);
    parities = Map.copyOf(parities);
  }

  /** Creates the codes of a cluster. */
  public ChosenCodes(Map<String, Schemes> byClass, boolean keepsSpare) {
    this(byClass, keepsSpare, false, "", Map.of(), List.of());
  }

  /** Returns true if the scheme was chosen for some class. */
  public boolean contains(Scheme scheme) {
    return byClass.values().stream()
        .anyMatch(one -> one.upload.equals(scheme) || one.longTerm.equals(scheme));
  }

  /** Returns the chosen parity of a class, which is that of STANDARD unless it has its own. */
  public Optional<Integer> parity(String storageClass) {
    return Optional.ofNullable(parities.getOrDefault(storageClass, parities.get("STANDARD")));
  }

  public ChosenCodes withSchemes(Map<String, Schemes> others) {
    return new ChosenCodes(others, keepsSpare, isOfSingleServer, demands, parities, protections);
  }

  public Optional<Protection> protection(Scheme scheme) {
    return protections.stream().filter(one -> one.scheme.equals(scheme)).findFirst();
  }

  public ChosenCodes withProtections(List<Protection> others) {
    return new ChosenCodes(byClass, keepsSpare, isOfSingleServer, demands, parities, others);
  }

  /** Returns the same choice for a store that is a single server from now on. */
  public ChosenCodes ofSingleServer() {
    return new ChosenCodes(byClass, false, true, demands, parities, List.of());
  }

  /** Returns the same choice for a store that is a cluster from now on. */
  public ChosenCodes ofCluster(boolean hasSpare) {
    return new ChosenCodes(byClass, hasSpare, false, demands, parities, protections);
  }
}
