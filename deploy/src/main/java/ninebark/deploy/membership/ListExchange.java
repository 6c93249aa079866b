package ninebark.deploy.membership;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.trust.MemberPort;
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
 * <p>Threads: one at a time.
 */
final class ListExchange {
  private static final Logger LOG = LoggerFactory.getLogger(ListExchange.class);

  /** A member that keeps a request waiting must not delay the news from the others for long. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final int POLLS_PER_WARNING = 30;

  private final MembershipFile file;
  private final List<InetSocketAddress> namedPeers;

  /** The version of this machine's entry that each member has received, by that member's key. */
  private final Map<String, Long> announced = new HashMap<>();

  private long silentPollCount;

  /** A member, and an address at which it may be. */
  private record Contact(Machine member, InetSocketAddress address) {}

  /**
   * @param namedPeers further addresses at which the operator expects members
   */
  ListExchange(MembershipFile file, List<InetSocketAddress> namedPeers) {
    this.file = file;
    this.namedPeers = namedPeers;
  }

  private List<Contact> others(Predicate<Machine> isWanted) {
    var own = file.get();
    var self = own.self();
    return own.machines().members().stream()
        .filter(one -> !one.equals(self) && isWanted.test(one))
        .map(one -> new Contact(one, one.address()))
        .toList();
  }

  /** Merges the lists of all members with keys, and returns the addresses that have responded. */
  List<InetSocketAddress> askAll() throws IOException {
    var known = others(Machine::holdsKeys);
    var replies = greet(known, Optional.empty());
    var unexplained = new ArrayList<>(namedPeers);
    unexplained.remove(file.get().self().address());
    replies.keySet().forEach(contact -> unexplained.remove(contact.address));
    var guesses =
        known.stream()
            .filter(contact -> !replies.containsKey(contact))
            .flatMap(silent -> unexplained.stream().map(at -> new Contact(silent.member, at)))
            .filter(guess -> !known.contains(guess))
            .toList();
    replies.putAll(greet(guesses, Optional.empty()));
    var lists = new HashMap<Machine, Machines>();
    replies.forEach(
        (contact, reply) -> reply.machines().ifPresent(list -> lists.put(contact.member, list)));
    file.update(now -> now.with(now.machines().mergeReplies(lists)));
    return replies.keySet().stream().map(Contact::address).toList();
  }

  /** Returns addresses at which members of any role respond. */
  List<InetSocketAddress> findAny() throws IOException {
    var found = askAll();
    return found.isEmpty()
        ? greet(others(one -> !one.holdsKeys()), Optional.empty()).keySet().stream()
            .map(Contact::address)
            .toList()
        : found;
  }

  /** Asks one member at random. Its news counts only after the others had their say. */
  void poll() throws IOException {
    var own = file.get().machines();
    if (greetAny(Machine::holdsKeys, Optional.empty())
        .flatMap(MemberReply::machines)
        .filter(own::equals)
        .isEmpty()) {
      if (askAll().isEmpty() && !file.get().self().holdsKeys()) {
        if (++silentPollCount % POLLS_PER_WARNING == 0) {
          LOG.warn(
              "no gateway or index replica responds, so this machine would not learn of removed members. If they have moved or were replaced, see 'New addresses' in deploy/docs/operations/GROW.md");
        }
      }
    }
  }

  /** Returns the names of those of some members that do not respond. */
  Set<String> findSilent(Predicate<Machine> isWanted) throws IOException {
    var asked = others(isWanted);
    var replies = greet(asked, Optional.empty());
    return asked.stream()
        .filter(contact -> !replies.containsKey(contact))
        .map(contact -> contact.member.name())
        .collect(Collectors.toSet());
  }

  /** Brings a new address or role of this machine to the members that may not know it yet. */
  void announce() throws IOException {
    long version = file.get().self().version();
    var _ = greet(others(one -> announced.getOrDefault(one.key(), 0L) < version), Optional.empty());
  }

  /** Asks any gateway to add this machine's new disks. Returns true if it has done so. */
  boolean reportDisks() throws IOException {
    var reply =
        greetAny(one -> one.has(ProcessRole.GATEWAY), Optional.of(file.get().joiningDisks()));
    if (reply.filter(one -> !one.reason().isEmpty()).isPresent()) {
      throw new IOException("the disks of this machine were not added: " + reply.get().reason());
    }
    var inMap = reply.flatMap(MemberReply::disks);
    if (inMap.isPresent()) {
      file.update(now -> now.withDisksInMap(inMap.get()));
    }
    return inMap.isPresent();
  }

  private Optional<MemberReply> greetAny(
      Predicate<Machine> isWanted, Optional<List<DiskLocation>> newDisks) throws IOException {
    var all = others(isWanted);
    return all.isEmpty()
        ? Optional.empty()
        : greet(List.of(all.get(ThreadLocalRandom.current().nextInt(all.size()))), newDisks)
            .values()
            .stream()
            .findFirst();
  }

  /** Sends a greeting to several members at once, and returns the replies that arrive in time. */
  private Map<Contact, MemberReply> greet(
      List<Contact> contacts, Optional<List<DiskLocation>> newDisks) throws IOException {
    var own = file.get();
    var greeting = AdminJson.write(new Greeting(own.self(), newDisks));
    var requests = new ArrayList<Callable<MemberReply>>();
    for (var contact : contacts) {
      var peer = new MemberPort.Peer.WithKey(contact.member.key());
      requests.add(() -> MemberReply.ask(contact.address, own.keys(), peer, greeting));
    }
    var replies = new LinkedHashMap<Contact, MemberReply>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results =
          threads.invokeAll(requests, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).iterator();
      for (var contact : contacts) {
        var result = results.next();
        if (result.state() == Future.State.SUCCESS) {
          replies.put(contact, result.resultNow());
          result
              .resultNow()
              .machines()
              .ifPresent(_ -> announced.put(contact.member.key(), own.self().version()));
        } else {
          LOG.debug("{} does not respond: {}", contact, result);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while asking the other members");
    }
    return replies;
  }
}
