package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.StorePlanner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link StorePlanner} with the configuration and the amount of data of a real store. */
public record Planning(Index index, NinebarkConfig config, StorePlanner.Kind kind) {
  private static final Logger LOG = LoggerFactory.getLogger(Planning.class);

  public StorePlanner planner() {
    return new StorePlanner(config.planner(), kind);
  }

  /** Reads the totals of the ledger, at a cost that does not depend on the number of objects. */
  public GroupBytes stored() throws IOException {
    Map<GroupId, Long> bytes = new HashMap<>();
    for (var total : index.query(new Query.ReadLedgerTotals()).groups()) {
      bytes.merge(
          total.group(),
          total.shardBytes() * total.dataShardCount() - total.deletedBytes(),
          Long::sum);
    }
    return new GroupBytes(bytes);
  }

  /**
   * Returns the map that follows {@code before}, but not with codes that have no room for the
   * stored data or that need consent. The ledger is read only in those rare cases, because it needs
   * all partitions of the index.
   */
  public ClusterMap plan(ClusterMap before, ClusterMap changed)
      throws IOException, ConfigException {
    var planner = planner();
    var planned = planner.plan(before, changed);
    if (planned.codes().equals(before.codes()) || !planned.retiringDisks().isEmpty()) {
      return planned;
    }
    if (StorePlanner.onlyAdds(before, changed)) {
      planned = planner.withoutConsent(before, changed, planned, stored());
    }
    var shape = planner.shape(planned);
    long earlierBytes = planner.shape(before).usableBytes();
    if (earlierBytes > 0 && shape.usableBytes() >= earlierBytes) {
      return planned;
    }
    var shortage = shape.shortage(stored());
    shortage.ifPresent(reason -> LOG.warn("the codes stay as they are: {}", reason));
    return shortage.isEmpty() ? planned : planner.keepCodes(before, changed);
  }
}
