package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.erasure.Scheme;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.StorageClassConfig;
import ninebark.storagenode.planner.StorePlanner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link StorePlanner} with the configuration and the amount of data of a real store.
 *
 * @param voters returns the AZ of each voter that the index would have without some machines; none
 *     on a single server
 */
public record Planning(
    Index index,
    NinebarkConfig config,
    StorePlanner.Kind kind,
    Function<Set<String>, List<String>> voters) {
  private static final Logger LOG = LoggerFactory.getLogger(Planning.class);

  /** Creates a planning that knows no voters, so its previews count only the shards. */
  public Planning(Index index, NinebarkConfig config, StorePlanner.Kind kind) {
    this(index, config, kind, _ -> List.of());
  }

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
   * stored data. The ledger is read only while disks or codes change, because it needs all
   * partitions of the index.
   *
   * @throws ConfigException also if the data would not fit because the scheme of STANDARD was set,
   *     changed or removed
   */
  public ClusterMap plan(ClusterMap before, ClusterMap changed)
      throws IOException, ConfigException {
    var planner = planner();
    boolean isDraining = kind != StorePlanner.Kind.SERVER && !changed.draining().isEmpty();
    var planned =
        planner.plan(
            before,
            changed,
            StorePlanner.changesDisks(before, changed) || isDraining ? stored() : GroupBytes.NONE);
    requireRoomForSetting(before, planned);
    if (planned.codes().map(ChosenCodes::byClass).equals(before.codes().map(ChosenCodes::byClass))
        || !planned.retiringDisks().isEmpty()) {
      return planned;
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

  /**
   * A changed scheme takes effect without a preview, and the earlier codes cannot stay in its
   * place. So the re-encoding would fill the drives until uploads fail.
   */
  private void requireRoomForSetting(ClusterMap before, ClusterMap planned)
      throws IOException, ConfigException {
    if (!changesScheme(before) || !planned.retiringDisks().isEmpty()) {
      return;
    }
    var shape = planner().shape(planned);
    var scheme = shape.standard().longTerm().scheme();
    var stored = stored();
    // A code that is no more expensive is welcome, however full the store is.
    double addedBytes =
        before.groups().stream()
            .mapToDouble(group ->
                (double) stored.in(Stream.of(group))
                    * (overhead(scheme) - overhead(group.scheme())))
            .sum();
    var shortage = shape.shortage(stored).filter(_ -> addedBytes > 0);
    if (shortage.isPresent()) {
      throw new ConfigException(
          "configuration of storage classes",
          List.of(
              "classes.STANDARD.scheme: %s. Until then, start with the earlier setting"
                  .formatted(shortage.get())));
    }
  }

  /** The map records the codes of a class only while its configuration names no scheme. */
  private boolean changesScheme(ClusterMap map) {
    var name = StorageClassConfig.STANDARD;
    var configured = config.classes().get(name).scheme();
    return map.codes()
            .filter(codes -> codes.byClass().containsKey(name) == configured.isPresent())
            .isPresent()
        || configured
            .filter(
                scheme -> map.groups().stream().noneMatch(group -> group.scheme().equals(scheme)))
            .isPresent();
  }

  private static double overhead(Scheme scheme) {
    return (double) scheme.n() / scheme.k();
  }
}
