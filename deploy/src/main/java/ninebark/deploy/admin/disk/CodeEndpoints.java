package ninebark.deploy.admin.disk;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import ninebark.deploy.setup.plan.Planning;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.CurrentClusterMap;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.StorageClassConfig;
import ninebark.storagenode.planner.StorePlanner;

/**
 * The admin endpoints by which an owner changes the codes of a store: {@code GET /codes/forecast}
 * returns the {@link CodeChange}, and {@code POST /codes/change} makes it. Threads: safe.
 */
public final class CodeEndpoints {
  static final String FORECAST = "/codes/forecast";
  static final String CHANGE = "/codes/change";
  static final String PARITY = "parity";
  private static final String BY_GOAL = "auto";

  private final CurrentClusterMap map;
  private final Planning planning;

  /** The last offer, with the parts of the map on which it depends. */
  private record Known(
      Optional<ChosenCodes> codes,
      List<DiskLocation> disks,
      int drainingCount,
      boolean isBalancing,
      Optional<StorePlanner.Offer> offer) {}

  private volatile Known last = new Known(Optional.empty(), List.of(), 0, false, Optional.empty());

  public CodeEndpoints(CurrentClusterMap map, Planning planning) {
    this.map = map;
    this.planning = planning;
  }

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        FORECAST, AdminEndpoint.walk(AdminAction.GET_STATUS, request -> respond(request, false)),
        CHANGE, AdminEndpoint.post(AdminAction.MANAGE_DISKS, request -> respond(request, true)));
  }

  /**
   * Says why the owner may want other codes. They are searched only after disks or codes have
   * changed, and when the moves that follow have ended.
   */
  public Optional<StorePlanner.Offer> offer() {
    var now = map.get();
    if (isChanging(now)) {
      return Optional.empty();
    }
    var known = last;
    var disks = now.remainingDisks();
    if (!known.codes.equals(now.codes())
        || !known.disks.equals(disks)
        || known.drainingCount != now.draining().size()
        || known.isBalancing != now.balancing()) {
      known = new Known(now.codes(), disks, now.draining().size(), now.balancing(), search(now));
      last = known;
    }
    return known.offer;
  }

  private Optional<StorePlanner.Offer> search(ClusterMap now) {
    try {
      return planning.planner().offer(now);
    } catch (ConfigException unusable) {
      return Optional.of(new StorePlanner.Offer(Failures.describe(unusable), false));
    }
  }

  /**
   * A single server follows its drains by itself, whereas a cluster may need the owner for that.
   */
  private static boolean isChanging(ClusterMap now) {
    return !now.draining().containsAll(now.failed())
        || (now.domains().isSingleServer() && !now.draining().isEmpty());
  }

  private Response respond(Request request, boolean applies) throws IOException {
    var parity = request.parameter(PARITY);
    if (!Pattern.matches(BY_GOAL + "|[1-8]", parity.orElse(BY_GOAL))) {
      return Response.error(400, "--parity: expected a number from 1 to 8, or " + BY_GOAL);
    }
    if (applies && !planning.index().upgrade().isFinished()) {
      return Response.error(
          409,
          "the previous release would choose its own codes again, so run 'ninebark upgrade finish' first");
    }
    boolean acceptsLess = !applies || request.parameter(DiskEndpoints.LESS_PROTECTION).isPresent();
    var stored = planning.stored();
    Function<ClusterMap, Relocation.Result> plan = one -> plan(one, parity, stored, acceptsLess);
    var now = map.refresh();
    return switch (applies ? map.change(plan) : plan.apply(now)) {
      case Relocation.Result.Refused(var reason) -> Response.error(409, reason);
      case Relocation.Result.Planned(var next) ->
          Response.json(CodeChange.of(planning, now, next, stored));
    };
  }

  private Relocation.Result plan(
      ClusterMap now, Optional<String> parity, GroupBytes stored, boolean acceptsLess) {
    if (isChanging(now)) {
      return new Relocation.Result.Refused(
          "the codes can change when all failed and draining disks are replaced or removed; see 'ninebark disk list'");
    }
    var planner = planning.planner();
    var parities = new HashMap<>(planner.wantedParities(now));
    if (parity.equals(Optional.of(BY_GOAL))) {
      parities.clear();
    } else {
      parity.ifPresent(count -> parities.put(StorageClassConfig.STANDARD, Integer.valueOf(count)));
    }
    return planner.changeCodes(now, parities, stored, acceptsLess);
  }
}
