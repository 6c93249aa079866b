package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.garbage.GarbageSurvey;
import ninebark.lifecycle.garbage.GarbageUsers;
import ninebark.metadata.Index;
import ninebark.metadata.raft.client.DemandExchange;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Asks several members the same question at once, at their {@link
 * ninebark.storagenode.trust.MemberPort}. A request is the name of its topic, and the question as
 * JSON from the next line on if it has one. A member that does not know the topic, or is still
 * starting, refuses with a {@link MemberReply}.
 *
 * <p>Threads: safe.
 */
public record MemberSurvey(MembershipFile file) {
  static final String STOPPING = "stopping";
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);
  private static final String GARBAGE = "garbage";
  private static final String DEMAND = "demand";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Returns the replies that arrive in time. This machine itself is not asked. */
  public <R> Map<Machine, R> ask(
      List<Machine> members, String request, Duration timeout, Class<R> reply) {
    var own = file.get();
    var requests =
        members.stream()
            .filter(one -> !isSelf(one))
            .<Callable<Map.Entry<Machine, R>>>map(one ->
                () ->
                    Map.entry(
                        one,
                        MemberClient.OVER_NETWORK.ask(one, own.keys(), request, timeout, reply)))
            .toList();
    var replies = new LinkedHashMap<Machine, R>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      threads.invokeAll(requests, timeout.toMillis(), TimeUnit.MILLISECONDS).stream()
          .filter(result -> result.state() == Future.State.SUCCESS)
          .map(Future::resultNow)
          .forEach(result -> replies.put(result.getKey(), result.getValue()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return replies;
  }

  /** Tells the gateways that this machine has stopped as planned, so that they send no alert. */
  public void announceStop() {
    var gateways = file.get().machines().members(ProcessRole.GATEWAY);
    try {
      // The look-up of a host name cannot be interrupted, and must not delay the stop.
      var _ =
          Thread.startVirtualThread(() -> ask(gateways, STOPPING, STOP_TIMEOUT, MemberReply.class))
              .join(STOP_TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isSelf(Machine member) {
    return member.key().equals(file.get().self().key());
  }

  /** Lets the users of deleted data in this process answer {@link #askGarbageUsers}. */
  public static void answerWith(MemberServer server, GarbageUsers users) {
    server.answer(GARBAGE, json -> users.answer(AdminJson.read(json, GarbageUsers.Question.class)));
  }

  /** Lets this process follow {@link #announceDemand}. */
  public static void answerWith(MemberServer server, DemandExchange demand) {
    server.answer(
        DEMAND,
        _ -> {
          demand.exchangeNow();
          return MemberReply.list(new Machines(List.of()));
        });
  }

  /** Tells the gateways without a replica that the cluster has woken, and does not wait. */
  public void announceDemand() {
    var gateways =
        file.get().machines().members(ProcessRole.GATEWAY).stream()
            .filter(one -> !one.has(ProcessRole.INDEX))
            .toList();
    Thread.startVirtualThread(() -> ask(gateways, DEMAND, TIMEOUT, MemberReply.class));
  }

  /** Asks the other members which deleted data they use. */
  public GarbageSurvey.Answers askGarbageUsers(Index index, GarbageUsers.Question question)
      throws IOException {
    // This machine's copy of the list may lack a gateway that has just joined.
    var list = Machines.update(index, stored -> stored);
    var answers =
        ask(
            list.members().stream().filter(Machine::holdsKeys).toList(),
            GARBAGE + "\n" + AdminJson.write(question),
            TIMEOUT,
            GarbageUsers.Answer.class);
    answers.values().removeIf(answer -> !question.round().equals(answer.round()));
    return new GarbageSurvey.Answers(
        List.copyOf(answers.values()),
        list.isMember(file.get().self().key())
            && list.members(ProcessRole.GATEWAY).stream()
                .allMatch(one -> isSelf(one) || answers.containsKey(one)));
  }
}
