package ninebark.storagenode;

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
 */
public record ChosenCodes(
    Map<String, Schemes> byClass,
    boolean keepsSpare,
    @Since(3) boolean isOfSingleServer,
    @Since(3) String demands,
    @Since(4) Map<String, Integer> parities) {

  /** The state of a cluster before any choice. */
  public static final ChosenCodes NONE = new ChosenCodes(Map.of(), false);

  /** The schemes for uploads and for data older than a day. */
  public record Schemes(Scheme upload, Scheme longTerm) {}

  public ChosenCodes {
    byClass = Map.copyOf(byClass);
    parities = Map.copyOf(parities);
  }

  /** Creates the codes of a cluster. */
  public ChosenCodes(Map<String, Schemes> byClass, boolean keepsSpare) {
    this(byClass, keepsSpare, false, "", Map.of());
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
    return new ChosenCodes(others, keepsSpare, isOfSingleServer, demands, parities);
  }

  /** Returns the same choice for a store that is a single server from now on. */
  public ChosenCodes ofSingleServer() {
    return new ChosenCodes(byClass, false, true, demands, parities);
  }

  /** Returns the same choice for a store that is a cluster from now on. */
  public ChosenCodes ofCluster(boolean hasSpare) {
    return new ChosenCodes(byClass, hasSpare, false, demands, parities);
  }
}
