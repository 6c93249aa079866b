package ninebark.deploy.alerts;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;
import tools.jackson.core.JacksonException;

/**
 * The admin endpoints about alerts. Threads: safe.
 *
 * <ul>
 *   <li>{@code GET /alerts}: the receivers, the open incidents and the last messages
 *   <li>{@code POST /alerts/add?name=}: stores the {@link ReceiverConfig} in the request body
 *   <li>{@code POST /alerts/remove?name=}: removes it
 *   <li>{@code POST /alerts/test?name=}: sends a test message; without a name, to all receivers
 * </ul>
 *
 * <p>The caller may have stolen its key. So it can name no command and no file, and change no
 * receiver of the configuration. A secret is never returned, nor kept for another address. A
 * receiver that is removed or replaced is told so.
 */
public record AlertEndpoints(Alerter alerter, Index index, SecretBox box, TestMessages tests) {
  public static final String LIST = "/alerts";
  public static final String ADD = "/alerts/add";
  public static final String REMOVE = "/alerts/remove";
  public static final String TEST = "/alerts/test";
  public static final String NAME = "name";

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        LIST, AdminEndpoint.get(AdminAction.GET_STATUS, _ -> Response.json(view())),
        ADD, AdminEndpoint.post(AdminAction.MANAGE_ALERTS, this::add),
        REMOVE,
            AdminEndpoint.post(
                AdminAction.MANAGE_ALERTS, request -> change(request, Optional.empty())),
        TEST, AdminEndpoint.post(AdminAction.MANAGE_ALERTS, this::test));
  }

  private Map<String, ReceiverConfig> receivers() throws IOException {
    return alerter.withConfigured(AlertStorage.readReceivers(index, box));
  }

  private AlertsView view() throws IOException {
    var rows = new ArrayList<AlertsView.Receiver>();
    var failures = alerter.failures();
    receivers()
        .forEach((name, one) ->
            rows.add(
                new AlertsView.Receiver(
                    name,
                    one.kind(),
                    one.toString(),
                    !alerter.isConfigured(name),
                    Optional.ofNullable(failures.get(name)))));
    var open = alerter.state().incidents().values();
    return new AlertsView(
        rows,
        open.stream().map(AlertState.Incident::since).min(Instant::compareTo),
        open.stream().map(AlertState.Incident::headline).toList(),
        AlertStorage.readHistory(index));
  }

  private Response add(Request request) throws IOException {
    var refusal = "the request body is not valid";
    try {
      var receiver = Optional.ofNullable(AdminJson.read(request.document(), ReceiverConfig.class));
      if (receiver.isPresent()) {
        receiver.get().authority().ifPresent(AuthorityTrust::requireText);
        if (receiver.get().authority().isPresent()
            && index.query(new Query.ReadFeatureLevel()) < AuthorityTrust.TEXT_LEVEL) {
          return Response.error(409, AuthorityTrust.TEXT_TOO_EARLY);
        }
        return receiver.get().kind() == ReceiverConfig.Kind.COMMAND
            ? Response.error(400, "only the configuration file may name a command")
            : change(request, receiver);
      }
    } catch (JacksonException invalid) {
      // The parser's own message may quote the password.
      if (invalid.getCause() instanceof IllegalArgumentException reason) {
        refusal = Failures.describe(reason);
      }
    } catch (IllegalArgumentException invalid) {
      refusal = Failures.describe(invalid);
    }
    return Response.error(400, refusal);
  }

  private Response change(Request request, Optional<ReceiverConfig> receiver) throws IOException {
    var name = request.parameter(NAME).orElse("");
    if (alerter.isConfigured(name)) {
      return Response.error(
          409, "receiver " + name + ": is named in the configuration file, so change it there");
    }
    if (!Pattern.matches("[\\w.-]{1,64}", name)) {
      return Response.error(400, "expected a name of letters, digits and the characters . _ -");
    }
    Optional<ReceiverConfig> former;
    try {
      former = AlertStorage.setReceiver(index, box, name, receiver);
    } catch (IllegalArgumentException tooMany) {
      return Response.error(409, Failures.describe(tooMany));
    }
    if (former.isEmpty() && receiver.isEmpty()) {
      return unknown();
    }
    var verb = receiver.isEmpty() ? "removed" : former.isEmpty() ? "added" : "replaced";
    var farewell =
        alerter.notice(
            "the receiver %s was %s".formatted(name, verb),
            "Alerts may no longer arrive here. If you did not expect this, look for the access key in the audit log.");
    var failure =
        former
            .filter(one -> !former.equals(receiver) && one.kind() != ReceiverConfig.Kind.HEARTBEAT)
            .flatMap(one -> AlertSender.send(one, farewell))
            .map(_ ->
                ". It could not be told of that with its former settings, which needs no action");
    return Response.json(new AlertsView.Reply(name + ": " + verb + failure.orElse("")));
  }

  private static Response unknown() {
    return Response.error(409, "found no such receiver; 'ninebark alerts list' shows all");
  }

  /** The receiver of a heartbeat would take a test for an all-clear. */
  private Optional<String> sendTest(String name, ReceiverConfig to, Alert alert) {
    if (to.kind() == ReceiverConfig.Kind.HEARTBEAT && alerter.state().hasIncidentOfStore()) {
      return Optional.of("is not called while an incident is open; see 'ninebark alerts list'");
    }
    return tests.tryTake(name) ? AlertSender.send(to, alert) : Optional.of(TestMessages.REFUSAL);
  }

  private Response test(Request request) throws IOException {
    var chosen = receivers();
    chosen.keySet().removeIf(name -> !request.parameter(NAME).orElse(name).equals(name));
    if (chosen.isEmpty()) {
      return unknown();
    }
    var alert = alerter.notice("this is a test", "The alerts of this store will arrive here.");
    var failures = new TreeMap<String, Future<Optional<String>>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      chosen.forEach(
          (name, one) -> failures.put(name, threads.submit(() -> sendTest(name, one, alert))));
    }
    var lines = new ArrayList<String>();
    failures.forEach((name, failure) ->
        lines.add(name + ": " + failure.resultNow().orElse("has accepted the test message")));
    return failures.values().stream().allMatch(failure -> failure.resultNow().isEmpty())
        ? Response.json(new AlertsView.Reply(String.join("\n", lines)))
        : Response.error(409, String.join("\n", lines));
  }
}
