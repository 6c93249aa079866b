package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.shard.LocalDisks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Brings the cluster map of a single server up to date with its configuration when it starts. */
public record ClusterMapUpdate(Index index, NinebarkConfig config, DataFolder data) {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMapUpdate.class);

  /**
   * Returns the current cluster map, which the first start creates and each start extends for new
   * schemes.
   */
  public ClusterMap read() throws IOException, ConfigException {
    var current = index.query(new Query.ReadClusterMap());
    var wanted =
        current.isPresent()
            ? planning().plan(current.get(), withNewDisks(current.get()))
            : firstMap();
    warnOfUnknownDisks(wanted, config);
    if (!current.equals(Optional.of(wanted))
        && CurrentClusterMap.publish(index, current, wanted)
            instanceof Reply.PublishClusterMap.StaleEpoch) {
      throw new IOException("the cluster map has changed while the server started; start it again");
    }
    // An interrupted drain may have closed the groups of a code that is now used again.
    if (current.flatMap(ClusterMap::codes).isPresent() && hasEarlierCodes(wanted)) {
      var map = new CurrentClusterMap(index, wanted);
      map.reopenGroups();
      return map.get();
    }
    return wanted;
  }

  private boolean hasEarlierCodes(ClusterMap map) {
    var used = planning().planner().shape(map).schemes();
    return map.activeGroups().stream().anyMatch(group -> !used.contains(group.scheme()));
  }

  private Planning planning() {
    return new Planning(index, config, StorePlanner.Kind.SERVER);
  }

  private ClusterMap firstMap() throws IOException, ConfigException {
    refuseLostIndex();
    return ClusterPlan.first(data.cluster(), ownDisks().createAll(), config);
  }

  private ListedDisks ownDisks() {
    return new ListedDisks(data, config, DiskFolders.layout(config));
  }

  /** Returns the map with the further disks of the configuration. */
  private ClusterMap withNewDisks(ClusterMap current) throws IOException, ConfigException {
    DiskFolders.requireAll(config, data, current);
    var joining = ownDisks().createNew(current.disks());
    if (joining.isEmpty()) {
      return current;
    }
    LOG.info("{} disks join the cluster map: {}", joining.size(), joining);

    boolean retires = !config.disks().isEmpty() && FirstFolder.getsDrives(data, current, joining);
    var labelled =
        DeviceClasses.labelBeside(retires ? List.of() : current.disks(), joining, config.planner());
    if (retires) {
      // The first drives of a server must be able to provide its codes.
      ClusterPlan.first(current.cluster(), labelled, config);
    }
    return switch (retires
        ? Relocation.retire(current, labelled)
        : Relocation.add(current, labelled)) {
      case Relocation.Result.Planned(var planned) -> planned;
      case Relocation.Result.Refused(var why) ->
          throw new IOException("the new disks cannot join: " + why);
    };
  }

  /** Refuses to start with an empty index beside used disks: then the index was lost. */
  private void refuseLostIndex() throws IOException {
    if (LocalDisks.wereUsed(data.root())) {
      var folders = config.disks().isEmpty() ? List.of(data.disks()) : config.disks();
      throw new IOException(
          ("the disks in %s hold data, but the index in %s is empty: it was lost or replaced."
                  + " Restore it, recover it with 'ninebark recover index', or move the disks away to"
                  + " start with an empty store")
              .formatted(
                  folders.stream().map(Path::toString).collect(Collectors.joining(", ")),
                  data.index()));
    }
  }

  /** Only warns, because a disk may have been removed, or may join later. */
  public static void warnOfUnknownDisks(ClusterMap map, NinebarkConfig config) {
    config
        .deviceClasses()
        .forEach((label, names) ->
            names.stream()
                .filter(name ->
                    map.disks().stream().noneMatch(disk -> DeviceClasses.isMatch(disk, name)))
                .forEach(name ->
                    LOG.warn(
                        "device-classes.{}: found '{}', expected a folder, node or id of 'ninebark disk list'",
                        label,
                        name)));
  }
}
