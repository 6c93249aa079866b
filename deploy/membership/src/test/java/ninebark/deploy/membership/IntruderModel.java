package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.ProcessRole;

/**
 * One history of a cluster with intruders, which its seed decides.
 *
 * <p>A stranger gets every token that was used or has expired, and keeps trying them. A thief takes
 * over one member, makes further keys, and answers with forged lists. Meanwhile time passes, the
 * owner invites machines, and members restart or lose the index. The owner then follows "A machine
 * was stolen" in GROW.md, seeing only what {@code ninebark node list} shows, and all of that goes
 * on. From then on, no member may trust any key of the intruders.
 */
public final class IntruderModel {
  private static final List<Set<ProcessRole>> ROLES =
      List.of(
          ProcessRole.ALL,
          Set.of(ProcessRole.GATEWAY),
          Set.of(ProcessRole.INDEX),
          Set.of(ProcessRole.STORAGE));
  private static final int STEP_COUNT = 30;
  private static final int MAX_MEMBERS = 7;
  private static final int MAX_CHECKS = 8;

  private final Random random;
  private final ModelCluster cluster;
  private final MemberKeys stranger = ModelCluster.newKeys();

  /** The tokens, each with the time from which the stranger knows it. */
  private final Map<JoinToken, Instant> leaks = new LinkedHashMap<>();

  /** The entries that the thief wants others to trust, with their keys. */
  private final Map<Machine, MemberKeys> ofThief = new LinkedHashMap<>();

  private final List<ModelCluster.Node> honest = new ArrayList<>();

  /** In a calm history, the first two members have all roles, run, and reach the index. */
  private final boolean isCalm;

  private final Machine stolen;
  private boolean isLockedOut;

  private IntruderModel(long seed, ModelCluster cluster) throws IOException {
    this.cluster = cluster;
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    isCalm = seed / ROLES.size() % 3 == 0;
    honest.add(cluster.first());
    if (isCalm) {
      honest.add(join(ProcessRole.ALL));
    }
    honest.add(join(Set.of(ProcessRole.STORAGE)));
    var victim = join(ROLES.get(Math.floorMod(seed, ROLES.size())));
    for (int count = random.nextInt(3); count > 0; count--) {
      honest.add(join(any(ROLES)));
    }
    letAllFollow();
    victim.stop();
    stolen = victim.machine;
    ofThief.put(stolen, victim.file.get().keys());
  }

  /** Runs the histories of some seeds, each in a subfolder of its own. */
  public static void run(Path folder, long firstSeed, int count) throws IOException {
    for (long seed = firstSeed; seed < firstSeed + count; seed++) {
      try (var cluster = new ModelCluster(folder.resolve("seed-" + seed))) {
        new IntruderModel(seed, cluster).run();
      } catch (AssertionError broken) {
        throw new AssertionError(
            "%s%nReplay: ./ninebark test 'IntruderModelTest#nothing*' -Dninebark.seed=%d"
                .formatted(broken.getMessage(), seed),
            broken);
      }
    }
  }

  private void run() throws IOException {
    takeSteps();
    followDocumentedSteps();
    isLockedOut = true;
    takeSteps();
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private ModelCluster.Node join(Set<ProcessRole> roles) throws IOException {
    var token = cluster.first().invite(roles);
    var node = cluster.join(token);
    leaks.put(token, cluster.now);
    letAllFollow();
    return node;
  }

  private void letAllFollow() throws IOException {
    for (var node : honest) {
      node.followList();
    }
  }

  private void takeSteps() throws IOException {
    for (int step = 0; step < STEP_COUNT; step++) {
      var node = any(honest);
      boolean mayFail = !isCalm || honest.indexOf(node) > 1;
      switch (random.nextInt(10)) {
        case 0 -> invite();
        case 1 -> cluster.now = cluster.now.plus(Duration.ofHours(any(List.of(1, 2, 26))));
        case 2, 3 -> tryOldToken();
        case 4 -> node.start();
        case 5 -> {
          if (mayFail) {
            node.stop();
          }
        }
        case 6 -> node.isCutOffFromIndex = mayFail && !node.isCutOffFromIndex;
        case 7 -> joinIfPossible();
        default -> forge();
      }
      any(honest).followList();
      any(honest).followList();
      check();
    }
  }

  private void invite() throws IOException {
    var token = cluster.first().invite(any(ROLES));
    leaks.put(token, cluster.now.plus(ModelCluster.VALIDITY).plusSeconds(1));
  }

  private void joinIfPossible() throws IOException {
    if (cluster.first().runs() && cluster.nodes.size() < MAX_MEMBERS) {
      honest.add(join(any(ROLES)));
    }
  }

  private void tryOldToken() throws IOException {
    var known = leaks.keySet().stream().filter(one -> !leaks.get(one).isAfter(cluster.now));
    var token = any(known.toList());
    if (random.nextBoolean()) {
      cluster.duringNextAdmission = Optional.of(this::invite);
    }
    assertThat(cluster.apply("stranger", stranger, token).secrets())
        .as("the keys that a stranger gets for an old token")
        .isEmpty();
    cluster.duringNextAdmission = Optional.empty();
    if (isLockedOut) {
      for (var keys : ofThief.values()) {
        assertThat(cluster.apply("thief", keys, token).secrets())
            .as("the keys that the thief gets for an old token")
            .isEmpty();
      }
    }
  }

  /** The thief chooses another lie, which all of its machines then repeat. */
  private void forge() throws IOException {
    var victim = any(honest).machine;
    var list = new Machines(cluster.nodes.stream().map(node -> node.machine).toList());
    if (ofThief.size() < 4 && random.nextBoolean()) {
      var keys = ModelCluster.newKeys();
      var name = "hidden" + ofThief.size();
      var hidden =
          Machine.of(name, name, ModelCluster.address(name), keys.fingerprint(), any(ROLES));
      ofThief.put(hidden, keys);
      if (stolen.holdsKeys() && !isLockedOut && !isCalm && random.nextInt(4) == 0) {
        // Until its removal, a key holder may write to the index.
        var _ = Machines.update(cluster.index, stored -> stored.with(hidden));
      }
    }
    list = list.merge(new Machines(List.copyOf(ofThief.keySet())));
    var elsewhere = ModelCluster.address("elsewhere");
    var forged =
        switch (random.nextInt(5)) {
          case 0 -> list.with(victim.removed());
          case 1 -> list.with(victim.changed(elsewhere, victim.roles(), 99));
          case 2 ->
              list.merge(new Machines(honest.stream().map(one -> one.machine.removed()).toList()));
          case 3 -> list.with(stolen.removed());
          default -> list;
        };
    ofThief.forEach((machine, keys) ->
        cluster.ports.put(machine.host(), new ModelCluster.FixedList(keys, forged)));
    var promoted = stolen.changed(stolen.address(), ProcessRole.ALL, 1);
    try {
      var greeting = AdminJson.write(new Greeting(promoted, Optional.empty(), false));
      var _ = cluster.client.ask(victim, ofThief.get(stolen), greeting);
    } catch (IOException _) {
      // The victim is stopped.
    }
  }

  private void followDocumentedSteps() throws IOException {
    var gateway = cluster.first();
    gateway.start();
    assertThat(gateway.runs()).as("the owner's gateway starts").isTrue();
    cluster.remove(stolen);
    for (int checkCount = 1; !isConfirmed(gateway); checkCount++) {
      if (checkCount == MAX_CHECKS) {
        throw new AssertionError(
            "the owner cannot end these differences:\n" + gateway.view().text());
      }
    }
    cluster.rootKeys.add(RootKeys.Version.random());
  }

  /** Runs {@code node list}, and does what its output says. */
  private boolean isConfirmed(ModelCluster.Node gateway) throws IOException {
    letAllFollow();
    letAllFollow();
    check();
    var view = gateway.view();
    var unknown = view.members().stream().filter(one -> node(one.name()).isEmpty()).toList();
    for (var machine : unknown) {
      cluster.remove(machine);
    }
    if (!unknown.isEmpty()) {
      return false;
    }
    for (var copy : view.copies()) {
      var node = node(copy.machine()).orElseThrow();
      if (copy.state() == MembersView.State.NO_ANSWER) {
        node.start();
      }
      if (copy.state() == MembersView.State.DIFFERENT || !node.runs()) {
        node.rejoin();
      }
    }
    return view.text().contains("All machines confirm this list");
  }

  private Optional<ModelCluster.Node> node(String name) {
    return honest.stream().filter(one -> one.machine.name().equals(name)).findFirst();
  }

  private void check() throws IOException {
    var ofIndex = cluster.listOfIndex();
    assertThat(honest)
        .as("the honest members, which the index must keep as they are")
        .allMatch(node -> ofIndex.members().contains(node.machine));
    for (var node : honest) {
      var trusted = node.file.get().machines().members();
      var intruders = ofThief.keySet().stream().map(Machine::key).toList();
      var found = trusted.stream().filter(one -> intruders.contains(one.key())).toList();
      if (isLockedOut) {
        assertThat(found)
            .as("the intruders whom %s trusts after the removal", node.machine.name())
            .isEmpty();
      } else if (isCalm || !stolen.holdsKeys()) {
        assertThat(found)
            .as("the intruders whom %s trusts although the thief is outvoted", node.machine.name())
            .allMatch(one -> one.key().equals(stolen.key()))
            .allMatch(one -> one.holdsKeys() == stolen.holdsKeys());
      }
    }
  }
}
