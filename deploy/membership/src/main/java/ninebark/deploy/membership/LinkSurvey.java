package ninebark.deploy.membership;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.deploy.status.Links;
import ninebark.deploy.status.RecentResult;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;

/**
 * Collects the {@link Links} of a cluster when an operator wants to see them, or a machine seems to
 * be offline. It asks the other members directly, because a broken link may keep them from the
 * index.
 *
 * <p>Threads: safe.
 */
public final class LinkSurvey {
  /** The request at a {@link MemberPort}. */
  public static final String REQUEST = "links";

  private static final Duration TIMEOUT = Duration.ofMillis(1500);

  private final MembershipFile file;
  private final StorageNodes nodes;
  private final RecentResult<List<Links.Link>> others =
      new RecentResult<>(Links.MAX_AGE, this::askOthers);

  public LinkSurvey(MembershipFile file, StorageNodes nodes) {
    this.file = file;
    this.nodes = nodes;
  }

  /** Returns the links from this machine. */
  public Links own() {
    var self = file.get().self().name();
    var targets = sample(one -> one.has(ProcessRole.STORAGE)).map(Machine::name).toList();
    return new Links(
        nodes.contacts().stream()
            .filter(contact -> targets.contains(contact.node()) && !contact.node().equals(self))
            .map(contact ->
                new Links.Link(
                    self,
                    contact.node(),
                    contact.roundTrip().map(TimeUnit.MICROSECONDS::convert),
                    contact.age().toSeconds()))
            .toList());
  }

  /** Returns the links from this machine, and from the others that respond in time. */
  public Links all() {
    var reported = others.get(TIMEOUT.multipliedBy(2)).orElse(List.of());
    return new Links(Stream.concat(own().all().stream(), reported.stream()).toList());
  }

  private Stream<Machine> sample(Predicate<Machine> isWanted) {
    var wanted =
        file.get().machines().members().stream()
            .filter(isWanted)
            .sorted(Comparator.comparing(Machine::name))
            .toList();
    var azs = new HashSet<String>();
    return wanted.stream()
        .filter(one -> wanted.size() <= Links.MAX_MACHINES || azs.add(one.az()))
        .limit(Links.MAX_MACHINES);
  }

  private List<Links.Link> askOthers() {
    // The link to such a machine is known to be down, and a request would only wait for its
    // timeout.
    var unreached =
        nodes.contacts().stream()
            .filter(contact -> contact.roundTrip().isEmpty())
            .map(StorageNodes.Contact::node)
            .toList();
    var asked = sample(Machine::holdsKeys).filter(one -> !unreached.contains(one.name())).toList();
    return new MemberSurvey(file)
        .ask(asked, REQUEST, TIMEOUT, Links.class).values().stream()
            .flatMap(links -> links.all().stream())
            .toList();
  }
}
