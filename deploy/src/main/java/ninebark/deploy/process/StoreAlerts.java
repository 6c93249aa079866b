package ninebark.deploy.process;

import java.io.IOException;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import ninebark.deploy.alerts.Alerter;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Machine;
import ninebark.storagenode.trust.ProcessRole;

/** Starts the {@link Alerter} of a {@link Store}, which precedes all other parts. */
final class StoreAlerts {
  private StoreAlerts() {}

  static Alerter start(Store.Inputs inputs, StorePlace place) {
    var host =
        new Alerter.Host(
            place.name(),
            () -> machineName(place),
            () -> gateways(place),
            place.folder().root(),
            () -> place.folder().rootKey(inputs.config(), inputs.environment()).require(() -> {}),
            inputs.clock());
    var alerter = new Alerter(host, inputs.config().alerts());
    if (place instanceof StorePlace.InCluster(_, var server, var member)) {
      Consumer<Machine> excuse =
          machine -> {
            alerter.expectAbsence(machine.name());
            alerter.expectAbsence(machine.az());
            inputs.resources().activity().noteDemand();
          };
      server.onPlannedStop(excuse);
      // The whole cluster may be starting. Otherwise, the running gateways report who is missing.
      member.machines().members().forEach(excuse);
    }
    alerter.start(inputs.resources().activity());
    return alerter;
  }

  private static Set<String> gateways(StorePlace place) {
    return place instanceof StorePlace.InCluster(_, _, var member)
        ? member.machines().members(ProcessRole.GATEWAY).stream()
            .map(Machine::name)
            .collect(Collectors.toSet())
        : Set.of(place.name());
  }

  private static String machineName(StorePlace place) {
    try {
      var name = place instanceof StorePlace.InCluster ? place.name() : JoinOptions.hostName();
      return name.isEmpty() ? place.name() : name;
    } catch (IOException unknown) {
      return place.name();
    }
  }
}
