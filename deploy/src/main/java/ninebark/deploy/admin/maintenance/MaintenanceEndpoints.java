package ninebark.deploy.admin.maintenance;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import ninebark.deploy.status.Roster;
import ninebark.deploy.status.StatusCollector;
import ninebark.deploy.status.StopCheck;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.Maintenance;
import ninebark.storagenode.failure.Failures;

/**
 * The admin endpoints {@code GET /nodes/ok-to-stop}, {@code POST /nodes/maintenance/start} and
 * {@code POST /nodes/maintenance/end}.
 *
 * @param roster has no members in a single server
 * @param notServing asks the members, and returns those that do not serve now
 * @param self the name of this machine
 */
public record MaintenanceEndpoints(
    Maintenance maintenance,
    StatusCollector status,
    Supplier<Roster> roster,
    Supplier<Set<String>> notServing,
    String self) {
  public static final String OK_TO_STOP = "/nodes/ok-to-stop";
  static final String START = "/nodes/maintenance/start";
  static final String END = "/nodes/maintenance/end";
  static final String NAMES = "names";
  static final String RACK = "rack";
  static final String AZ = "az";
  static final String SECONDS = "seconds";
  static final String FORCE = "force";

  private static final StopCheck.Verdict OF_SINGLE_SERVER =
      new StopCheck.Verdict(
          false, List.of(), "this server", List.of("it is the only one"), List.of(), 0, 0);

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        OK_TO_STOP, AdminEndpoint.get(AdminAction.GET_STATUS, refusing(this::okToStop)),
        START, AdminEndpoint.post(AdminAction.MANAGE_DISKS, refusing(this::start)),
        END, AdminEndpoint.post(AdminAction.MANAGE_DISKS, refusing(this::end)));
  }

  private static AdminEndpoint.Handler refusing(AdminEndpoint.Handler handler) {
    return request -> {
      try {
        return handler.handle(request);
      } catch (IllegalArgumentException invalid) {
        return Response.error(409, Failures.describe(invalid));
      }
    };
  }

  private Response okToStop(Request request) throws IOException {
    return Response.json(roster.get().all().isEmpty() ? OF_SINGLE_SERVER : check(select(request)));
  }

  /** Returns whether these members may be stopped now. */
  public StopCheck.Verdict check(Set<String> machines) throws IOException {
    maintenance.refresh();
    return check(machines, maintenance.ends().keySet());
  }

  private StopCheck.Verdict check(Set<String> machines, Set<String> marked) throws IOException {
    var away = new HashSet<>(notServing.get());
    // The mark of a machine that was removed meanwhile means nothing.
    away.addAll(roster.get().names(one -> marked.contains(one.name())));
    return status.checkStop(machines, away);
  }

  /**
   * Returns the reason to keep a member while others are in maintenance. Those were told that they
   * may stop, and the checks of a removal count on them for as long as they still respond.
   */
  public Optional<String> obstacleToRemoval(String machine) throws IOException {
    maintenance.refresh();
    var marked = maintenance.ends().keySet();
    var members = roster.get().names(_ -> true);
    var others =
        members.stream().filter(name -> marked.contains(name) && !name.equals(machine)).toList();
    if (others.isEmpty() || !members.contains(machine)) {
      return Optional.empty();
    }
    return check(Set.of(machine), marked).obstacles().stream()
        .findFirst()
        .map(reason ->
            "%s can be removed only after the maintenance of %s, because %s"
                .formatted(machine, Roster.list(others), reason));
  }

  private Response start(Request request) throws IOException {
    var machines = select(request);
    var time = Duration.ofSeconds(request.number(SECONDS, 0, Integer.MAX_VALUE, 0));
    boolean isForced = request.parameter(FORCE).isPresent();
    // A maintenance that is only extended adds no risk.
    var obstacles =
        maintenance.start(
            machines,
            time,
            marked ->
                isForced || marked.containsAll(machines)
                    ? List.of()
                    : check(machines, marked).obstacles());
    if (!obstacles.isEmpty()) {
      return Response.error(
          409,
          "do not stop %s now: %s. Wait with 'ninebark node ok-to-stop %s --wait 1h', or accept this with --force"
              .formatted(
                  roster.get().describe(machines),
                  String.join("; ", obstacles),
                  roster.get().arguments(machines)));
    }
    return view(machines, Set.of());
  }

  private Response end(Request request) throws IOException {
    var machines = select(request);
    maintenance.end(machines);
    return view(machines, notServing.get());
  }

  private Response view(Set<String> machines, Set<String> offline) {
    var members = roster.get();
    var names = List.copyOf(machines);
    return Response.json(
        new MaintenanceView(
            names,
            members.describe(machines),
            members.arguments(machines),
            maintenance.ends().entrySet().stream()
                .filter(mark -> machines.contains(mark.getKey()))
                .map(Map.Entry::getValue)
                .min(Comparator.naturalOrder()),
            names.stream().filter(offline::contains).toList()));
  }

  private Set<String> select(Request request) {
    return select(request::parameter, self);
  }

  /**
   * Returns the members that the parameters of a request select.
   *
   * @param asker the machine that is meant if they name none
   * @throws IllegalArgumentException if they select none, or are ambiguous
   */
  public Set<String> select(Function<String, Optional<String>> parameters, String asker) {
    var members = roster.get();
    if (members.all().isEmpty()) {
      throw new IllegalArgumentException(
          "this server belongs to no cluster, so nothing takes over or rebuilds while it is stopped");
    }
    var names = parameters.apply(NAMES);
    var rack = parameters.apply(RACK);
    var az = parameters.apply(AZ);
    if (rack.isEmpty() && az.isEmpty()) {
      var named = new TreeSet<>(List.of(names.orElse(asker).split(",", -1)));
      var known = members.names(_ -> true);
      for (var name : named) {
        require(known.contains(name), "machine '" + name + "'");
      }
      return named;
    }
    if (names.isPresent()) {
      throw new IllegalArgumentException("expected either names of machines, or --rack and --az");
    }
    Predicate<Roster.Entry> matches =
        one ->
            (rack.isEmpty() || rack.equals(one.rack()))
                && (az.isEmpty() || az.get().equals(one.az()));
    var azs = members.all().stream().filter(matches).map(Roster.Entry::az).distinct().toList();
    require(
        !azs.isEmpty(),
        "machine"
            + rack.map(" in rack '%s'"::formatted).orElse("")
            + az.map(" in AZ '%s'"::formatted).orElse(""));
    if (azs.size() > 1) {
      throw new IllegalArgumentException(
          "the AZs %s each have a rack '%s'; choose one with --az"
              .formatted(Roster.list(azs), rack.orElseThrow()));
    }
    return members.names(matches);
  }

  private static void require(boolean exists, String what) {
    if (!exists) {
      throw new IllegalArgumentException("found no " + what + "; 'ninebark node list' shows all");
    }
  }
}
