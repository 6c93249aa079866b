package ninebark.storagenode;

import java.util.Map;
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
 *     While it stays the same, further drives lower neither parity nor space
 */
public record ChosenCodes(
    Map<String, Schemes> byClass,
    boolean keepsSpare,
    @Since(3) boolean isOfSingleServer,
    @Since(3) String demands) {

  /** The schemes for uploads and for data older than a day. */
  public record Schemes(Scheme upload, Scheme longTerm) {}

  public ChosenCodes {
    byClass = Map.copyOf(byClass);
  }

  /** Creates the codes of a cluster. */
  public ChosenCodes(Map<String, Schemes> byClass, boolean keepsSpare) {
    this(byClass, keepsSpare, false, "");
  }

  /** Returns true if the scheme was chosen for some class. */
  public boolean contains(Scheme scheme) {
    return byClass.values().stream()
        .anyMatch(one -> one.upload.equals(scheme) || one.longTerm.equals(scheme));
  }
}
