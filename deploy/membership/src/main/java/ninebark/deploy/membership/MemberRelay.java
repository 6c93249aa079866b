package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Lets a command on a member without a gateway read the state of the cluster. Such a member has no
 * access key, so the command proves the member's key to a gateway instead. A gateway answers only a
 * few queries in this way, and no command that changes anything.
 */
public final class MemberRelay {
  private static final String TOPIC = "relay";
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** Answers one admin query. */
  public interface Handler {
    /**
     * @throws IllegalArgumentException if the parameters are invalid
     */
    Record answer(Machine asker, Map<String, String> parameters) throws IOException;
  }

  record Question(String path, Map<String, String> parameters) {}

  /** Has neither part if the gateway is starting, or runs an earlier release. */
  record Answer(Optional<String> document, Optional<String> refusal) {}

  private MemberRelay() {}

  /** Begins to answer the queries with these paths. */
  public static void answerWith(MemberServer server, Map<String, Handler> handlers) {
    // A member may be hostile, so together they get no more than one thread.
    var turn = new ReentrantLock(/* fair= */ true);
    server.answerAnyMember(
        TOPIC,
        (asker, json) -> {
          var question = AdminJson.read(json, Question.class);
          turn.lock();
          try {
            var handler =
                Optional.ofNullable(handlers.get(question.path))
                    .orElseThrow(
                        () -> new IllegalArgumentException("this command works only on a gateway"));
            var document = AdminJson.write(handler.answer(asker, question.parameters));
            return new Answer(Optional.of(document), Optional.empty());
          } catch (IllegalArgumentException invalid) {
            return new Answer(Optional.empty(), Optional.of(Failures.describe(invalid)));
          } catch (IOException unavailable) {
            return new Answer(Optional.empty(), Optional.empty());
          } finally {
            turn.unlock();
          }
        });
  }

  /** Returns the response of the first gateway that has one. */
  public static String query(Membership member, String path, Map<String, String> parameters)
      throws IOException {
    var request = TOPIC + "\n" + AdminJson.write(new Question(path, parameters));
    var problems = new ArrayList<String>();
    for (var gateway : member.machines().members(ProcessRole.GATEWAY)) {
      Answer answer;
      try {
        answer =
            MemberClient.OVER_NETWORK.ask(gateway, member.keys(), request, TIMEOUT, Answer.class);
      } catch (IOException unreachable) {
        problems.add(gateway.name() + ": " + Failures.describe(unreachable));
        continue;
      }
      if (answer.refusal.isPresent()) {
        throw new IOException(answer.refusal.get());
      }
      if (answer.document.isPresent()) {
        return answer.document.get();
      }
      problems.add(
          gateway.name() + ": it is starting, lacks the index, or runs an earlier release");
    }
    throw new IOException(
        "this machine has no gateway, and no gateway of its cluster answers: "
            + String.join("; ", problems));
  }
}
