package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.units.Amounts;

/**
 * The state that only a cluster has.
 *
 * @param earlierKinds codes that no storage class uses any more, but that may still hold objects
 * @param earlierBytes the data in them, as last measured
 * @param removed the names of former members
 * @param indexAzs the AZs of the members with the role index
 * @param gatewayAzs the AZs of the members with a gateway
 * @param missingMirrorCount the mirrors that the replica of this machine needs and lacks
 */
public record MemberStatus(
    List<StripeKind> earlierKinds,
    long earlierBytes,
    Set<String> removed,
    Set<String> indexAzs,
    Set<String> gatewayAzs,
    Peers peers,
    int missingMirrorCount,
    Roster roster) {
  /** With fewer AZs, the index loses its majority when one of them fails. */
  private static final int NEEDED_AZS = 3;

  /**
   * Problems with other members, each by the name of that member.
   *
   * @param offlineGateways the members that have no other role, and do not respond
   * @param otherLists how a member's copy of the list differs from the index
   * @param waitingDiskCounts the new disks that wait for the owner's consent
   */
  public record Peers(
      Set<String> offlineGateways,
      Map<String, String> otherLists,
      Map<String, Integer> waitingDiskCounts) {
    private List<Finding> findings() {
      var found = new ArrayList<Finding>();
      new TreeSet<>(offlineGateways)
          .forEach(name -> found.add(FindingText.GATEWAY_OFFLINE.with(name, name)));
      new TreeMap<>(otherLists)
          .forEach((name, how) -> found.add(FindingText.OTHER_LIST.with(name, how, name)));
      new TreeMap<>(waitingDiskCounts)
          .forEach((name, count) ->
              found.add(FindingText.DISKS_WAIT.with(name, Amounts.count(count, "new disk"), name)));
      return found;
    }
  }

  public MemberStatus {
    earlierKinds = List.copyOf(earlierKinds);
    removed = Set.copyOf(removed);
    indexAzs = Set.copyOf(indexAzs);
    gatewayAzs = Set.copyOf(gatewayAzs);
  }

  /** Returns the earlier codes, unless they were found empty. */
  public Stream<StripeKind> earlierKindsWithData() {
    return earlierKinds.stream().filter(_ -> earlierBytes > 0);
  }

  /**
   * Returns the findings that say if a machine may fail, or what is missing for that.
   *
   * @param isLossReported true if another finding says that objects might become unreadable
   */
  List<Finding> findings(
      StatusSnapshot snapshot, List<StatusEvaluation.Az> azs, boolean isLossReported) {
    var found = new ArrayList<>(peers.findings());
    if (missingMirrorCount > 0) {
      found.add(
          FindingText.INDEX_MIRRORS_MISSING.with(
              Amounts.count(
                  missingMirrorCount, "mirror of the index is", "mirrors of the index are")));
    }
    long azCount =
        snapshot.map().disks().stream()
            .filter(disk -> !removed.contains(disk.node()))
            .map(DiskLocation::az)
            .distinct()
            .count();
    boolean mayFail = azs.stream().allMatch(StatusEvaluation.Az::hasNoEffect);
    if (indexAzs.size() < NEEDED_AZS && azCount > indexAzs.size()) {
      found.add(FindingText.INDEX_IN_FEW_AZS.with(Amounts.count(indexAzs.size(), "AZ")));
    } else if (indexAzs.size() < NEEDED_AZS) {
      found.add((indexAzs.size() == 2 ? FindingText.TWO_AZS : FindingText.ONE_AZ).with());
    } else if (mayFail && gatewayAzs.size() == 1) {
      found.add(FindingText.GATEWAYS_IN_ONE_AZ.with(gatewayAzs.iterator().next()));
    } else if (mayFail) {
      // A gap, an offline gateway and a broken link have warnings of their own.
      if (snapshot.dataFolders().gaps().isEmpty()
          && peers.offlineGateways.isEmpty()
          && snapshot.links().broken().isEmpty()) {
        int count = roster.all().size();
        int onlineCount = count - snapshot.offlineMembers().size();
        found.add(
            FindingText.ANY_MACHINE_MAY_FAIL.with(
                onlineCount == count ? "all " + count : "only " + onlineCount + " of " + count));
      }
    } else if (!isLossReported) {
      var needed = azs.stream().filter(az -> !az.hasNoEffect()).map(StatusEvaluation.Az::az);
      found.add(FindingText.MACHINES_NEEDED.with(String.join(" or ", needed.toList())));
    }
    if (indexAzs.size() < NEEDED_AZS) {
      obstacleToMirrors(snapshot).ifPresent(found::add);
    }
    if (!earlierKinds.isEmpty()) {
      // The effect of losing an AZ is calculated for the earlier codes too.
      var text =
          azCount >= NEEDED_AZS && mayFail
              ? FindingText.EARLIER_CODES_SUFFICE
              : FindingText.EARLIER_CODES;
      found.add(
          text.with(
              earlierBytes > 0 ? Amounts.bytes(earlierBytes) + " of data" : "some data",
              earlierKinds.stream().map(StripeKind::toString).collect(Collectors.joining(", "))));
    }
    return found;
  }

  private static Optional<Finding> obstacleToMirrors(StatusSnapshot snapshot) {
    var text = FindingText.FEW_REPLICAS_WITHOUT_MIRRORS;
    if (!(snapshot.replicas() instanceof Replicas.Reported voters)
        || voters.all().size() >= NEEDED_AZS) {
      return Optional.empty();
    }
    if (snapshot.trouble().partitions().size() > 1) {
      return Optional.of(
          text.with(
              "it has several partitions", "merge them with 'ninebark index merge PARTITION'"));
    }

    return voters.all().stream()
        .map(Replicas.Replica::name)
        .filter(name -> snapshot.map().disks().stream().noneMatch(disk -> disk.node().equals(name)))
        .findFirst()
        .map(name -> text.with(name + " has no disks", "replace it by a machine with all roles"));
  }
}
