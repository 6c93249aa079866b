package ninebark.deploy.membership;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the list of members with other members directly, without the index.
 *
 * <p>A machine that only stores may not read the index, so this is how it follows the list. The
 * others need it when they cannot reach the index: a machine that was offline may not know the
 * present leader, or the members may have new addresses. Each request also brings the sender's own
 * address to the receiver.
 *
 * <p>Threads: one at a time, except for {@link #askForLists} and {@link #wereDisksRefused}.
 */
final class ListExchange {
  private static final Logger LOG = LoggerFactory.getLogger(ListExchange.class);

  /** An operator waits for the lists, and a running member answers from its memory. */
  private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(5);

  private static final int POLLS_PER_WARNING = 30;

  private final MembershipFile file;
  private final MemberClient client;
  private final List<InetSocketAddress> namedPeers;

  /** The version of this machine's entry that each member has received, by that member's key. */
  private final Map<String, Long> announced = new HashMap<>();

  private long silentPollCount;
  private volatile String loggedRefusal = "";

  /**
   * @param namedPeers further addresses at which the operator expects members
   */
  ListExchange(MembershipFile file, MemberClient client, List<InetSocketAddress> namedPeers) {
    this.file = file;
    this.client = client;
    this.namedPeers = namedPeers;
  }

  private List<Machine> others(Predicate<Machine> isWanted) {
    var own = file.get();
    var self = own.self();
    return own.machines().members().stream()
        .filter(one -> !one.equals(self) && isWanted.test(one))
        .toList();
  }

  /**
   * Follows the key holders before this machine opens its port.
   *
   * @return the names of those that reach another process with this machine's key, if they are most
   *     of those that answer; otherwise none
   */
  List<String> askAllAtStart() throws IOException {
    var replies = askAll(true);
    var answering =
        replies.keySet().stream().filter(one -> file.get().machines().isMember(one.key())).toList();
    var witnesses = answering.stream().filter(one -> replies.get(one).hasRunningTwin()).toList();
    return ListVote.isMajority(witnesses.size(), answering)
        ? witnesses.stream().map(Machine::name).toList()
        : List.of();
  }

  /** Follows the key holders, and returns their replies by the entry that reached them. */
  private Map<Machine, MemberReply> askAll(boolean isStarting) throws IOException {
    var greeting = new Greeting(file.get().ownClaim(), Optional.empty(), isStarting);
    var known = others(Machine::holdsKeys);
    var replies = greet(known, greeting);
    var unexplained = new ArrayList<>(namedPeers);
    unexplained.remove(file.get().self().address());
    replies.keySet().forEach(member -> unexplained.remove(member.address()));
    var guesses =
        known.stream()
            .filter(member -> !replies.containsKey(member))
            .flatMap(silent ->
                unexplained.stream()
                    .filter(at -> !at.equals(silent.address()))
                    .map(at -> silent.changed(at, silent.roles(), silent.version())))
            .toList();
    replies.putAll(greet(guesses, greeting));
    var copies = new HashMap<String, Machines>();
    // A member that has not heard of this machine yet must still count against a thief.
    var unchanged = file.get().machines();
    replies.forEach(
        (member, reply) -> copies.put(member.key(), reply.machines().orElse(unchanged)));
    file.update(now -> now.withCopies(copies));
    return replies;
  }

  /** Returns addresses at which members of any role respond. */
  List<InetSocketAddress> findAny() throws IOException {
    var found = askAll(false);
    if (found.isEmpty()) {
      found = greet(others(one -> !one.holdsKeys()), greeting());
    }
    return found.keySet().stream().map(Machine::address).toList();
  }

  /** Asks one member at random. Its news counts only after the others had their say. */
  void poll() throws IOException {
    var own = file.get().machines();
    if (greetAny(Machine::holdsKeys, greeting())
        .flatMap(MemberReply::machines)
        .filter(own::equals)
        .isEmpty()) {
      if (askAll(false).values().stream().allMatch(reply -> reply.machines().isEmpty())
          && !file.get().self().holdsKeys()
          && ++silentPollCount % POLLS_PER_WARNING == 0) {
        LOG.warn(
            "no gateway or index replica sends the list of members, so this machine would not learn of removed members. If they have moved or were replaced, see 'New addresses' in deploy/docs/operations/GROW.md");
      }
    }
  }

  /** Returns the reply of each of some members to a request for its list, if it sends one. */
  Map<Machine, Optional<MemberReply>> askForLists(Predicate<Machine> isWanted) throws IOException {
    var keys = file.get().keys();
    return askEach(
        others(isWanted), one -> client.ask(one, keys, "", SURVEY_TIMEOUT, MemberReply.class));
  }

  /** Brings a new address or role of this machine to the members that may not know it yet. */
  void announce() throws IOException {
    long version = file.get().ownClaim().version();
    var _ = greet(others(one -> announced.getOrDefault(one.key(), 0L) < version), greeting());
  }

  /** Asks any gateway to add this machine's new disks. Returns true if it has done so. */
  boolean reportDisks(List<DiskLocation> disks) throws IOException {
    var greeting = new Greeting(file.get().ownClaim(), Optional.of(disks), false);
    var reply = greetAny(one -> one.has(ProcessRole.GATEWAY), greeting);
    var reason = reply.map(MemberReply::reason).orElse("");
    // The wait for the owner's consent can take days.
    if (!reason.isEmpty() && !reason.equals(loggedRefusal)) {
      LOG.warn("the disks of this machine were not added: {}", reason);
      loggedRefusal = reason;
    }
    var inMap = reply.flatMap(MemberReply::disks);
    if (inMap.isPresent()) {
      file.update(now -> now.withDisksInMap(inMap.get()));
    }
    return inMap.isPresent();
  }

  /** Returns true if a gateway has given a reason for not adding this machine's new disks. */
  boolean wereDisksRefused() {
    return !loggedRefusal.isEmpty();
  }

  private Greeting greeting() {
    return new Greeting(file.get().ownClaim(), Optional.empty(), false);
  }

  private Optional<MemberReply> greetAny(Predicate<Machine> isWanted, Greeting greeting)
      throws IOException {
    var all = others(isWanted);
    return all.isEmpty()
        ? Optional.empty()
        : greet(List.of(all.get(ThreadLocalRandom.current().nextInt(all.size()))), greeting)
            .values()
            .stream()
            .findFirst();
  }

  /** Sends a greeting to several members at once, and returns the replies that arrive in time. */
  private Map<Machine, MemberReply> greet(List<Machine> members, Greeting greeting)
      throws IOException {
    var keys = file.get().keys();
    var request = AdminJson.write(greeting);
    var replies = new LinkedHashMap<Machine, MemberReply>();
    askEach(members, one -> client.ask(one, keys, request))
        .forEach((member, reply) -> reply.ifPresent(present -> replies.put(member, present)));
    replies.forEach((member, reply) ->
        reply.machines().ifPresent(_ -> announced.put(member.key(), greeting.self().version())));
    return replies;
  }

  private interface Question {
    MemberReply ask(Machine member) throws IOException;
  }

  private static Map<Machine, Optional<MemberReply>> askEach(
      List<Machine> members, Question question) throws IOException {
    var requests =
        members.stream().<Callable<MemberReply>>map(one -> () -> question.ask(one)).toList();
    var replies = new LinkedHashMap<Machine, Optional<MemberReply>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = threads.invokeAll(requests).iterator();
      for (var member : members) {
        var result = results.next();
        if (result.state() == Future.State.SUCCESS) {
          replies.put(member, Optional.of(result.resultNow()));
        } else {
          LOG.debug("{} does not respond: {}", member.name(), result);
          replies.put(member, Optional.empty());
        }
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while asking the other members");
    }
    return replies;
  }
}
