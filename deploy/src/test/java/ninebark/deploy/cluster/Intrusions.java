package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.DefaultEventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.membership.Greeting;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.membership.Machines;
import ninebark.deploy.membership.MemberReply;
import ninebark.deploy.membership.Membership;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Attacks a running cluster through its real ports, one attack after the other, while its event
 * loops are watched. {@link IntrusionsTest} starts it in a JVM of its own.
 *
 * <p>The machine a1 has all roles, g1 is a gateway, and s2, s3 and s4 only store. Each is an AZ of
 * its own but g1.
 */
final class Intrusions {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  private final Path folder;
  private final TestMachines machines;
  private int objectCount;

  private Intrusions(Path folder) {
    this.folder = folder;
    machines = new TestMachines(folder);
  }

  public static void main(String[] arguments) {
    try {
      var loops = new WatchedEventLoops();
      var _ = new DefaultEventLoop().submit(() -> InetAddress.getByName("localhost")).get();
      assertThat(loops.takeCalls()).as("a look-up on an event loop is noticed").isNotEmpty();
      new Intrusions(Path.of(arguments[0])).run();
      var call = loops.takeCalls().stream().findAny();
      if (call.isPresent()) {
        throw new AssertionError("an event loop was blocked", call.get());
      }
      Runtime.getRuntime().halt(0);
    } catch (Throwable failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  private void run() throws Exception {
    machines.configure("g1", TestStore.https(folder));
    machines.found(
        List.of(
            TestMachines.Founder.of("a1", "all"),
            TestMachines.Founder.of("g1", "gateway"),
            TestMachines.Founder.of("s2", "storage"),
            TestMachines.Founder.of("s3", "storage"),
            TestMachines.Founder.of("s4", "storage")));
    writeAndRead();
    idleConnectionsKeepNoMemberOut();
    var node = machines.membership("s4");
    machines.stop("s4");
    anInventedDiskChangesNothing(node);
    aNameThatHangsStopsNoUpload(node);
    aPlantedMemberIsShownAndEnded();
  }

  private void idleConnectionsKeepNoMemberOut() throws Exception {
    var idle = new ArrayList<Socket>();
    while (idle.size() < 300) {
      var port = machines.membership("s2").self().joinAddress().getPort();
      idle.add(new Socket(InetAddress.getLoopbackAddress(), port));
    }
    await(() -> command("node", "list").contains("All machines confirm this list"));
    for (var socket : idle) {
      socket.close();
    }
  }

  private void anInventedDiskChangesNothing(Membership node) throws Exception {
    var before = machines.pages("a1").json("/disks").get("disks").size();
    var real = node.disks().getFirst();
    var drive =
        new Drive(
            "/" + "x".repeat(200_000), "/x", "x", "x", real.drive().deviceClass(), Long.MAX_VALUE);
    var invented =
        new DiskLocation(new DiskId(UUID.randomUUID()), "s4", "s4", "az-4", Long.MAX_VALUE)
            .withDrive(drive);

    var reply = greet(node, new Greeting(node.self(), Optional.of(List.of(invented)), false));

    assertThat(reply.reason()).contains("need the owner's consent");
    await(() -> findings().contains("ninebark node accept s4"));
    assertThat(CommandOutput.printed(1, "node", "accept", "s4", "--data=" + folder.resolve("a1")))
        .contains("Before:", "Nothing was changed")
        .hasSizeLessThan(3000);
    assertThat(machines.pages("a1").json("/disks").get("disks")).hasSize(before);

    var _ = greet(node, new Greeting(node.self(), Optional.of(List.of()), false));
    await(() -> !findings().contains("node accept"));
  }

  private void aNameThatHangsStopsNoUpload(Membership node) throws Exception {
    // Each name would stop one event loop.
    for (int version = 1; version <= 5; version++) {
      var host = "n" + version + HangingNameServer.DOMAIN;
      var moved =
          new Machine(
              "s4",
              "az-4",
              host,
              9002,
              node.self().key(),
              false,
              node.self().roles(),
              version,
              Optional.empty(),
              false);
      var _ = greet(node, new Greeting(moved, Optional.empty(), false));
      assertThat(HangingNameServer.LOOK_UPS.tryAcquire(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .isTrue();
    }
    writeAndRead();
    assertThat(command("node", "list")).contains("s4 does not answer");
  }

  /** With only two members that have keys, the thief cannot be outvoted. */
  private void aPlantedMemberIsShownAndEnded() throws Exception {
    var stolen = machines.membership("g1");
    machines.stop("g1");
    var hiddenKeys =
        MemberKeys.generate(UUID.randomUUID(), Instant.now())
            .withAuthority(stolen.keys().authorityCertificate(), stolen.keys().authorityKey());
    var hidden =
        Machine.of(
            "hidden",
            "az-1",
            JoinOptions.parseAddress(machines.nextAddress()),
            hiddenKeys.fingerprint(),
            Set.of(ProcessRole.GATEWAY));
    var forged = stolen.machines().with(hidden).with(machines.membership("a1").self().removed());
    var honest = machines.membership("a1").machines();
    try (var _ = MemberPort.open(stolen.self().joinAddress(), new Thief(stolen.keys(), forged))) {
      await(() -> Stream.of("s2", "s3").allMatch(name -> trusts(name, hidden)));
      assertThat(connectedNodeCount(hiddenKeys, honest)).isEqualTo(2);

      assertThat(command("node", "remove", "g1", "--stolen")).contains("A machine was stolen");

      assertThat(command("node", "list")).contains("s2 has another list", "s3 has another list");
      await(() -> findings().contains("s2 has another list of members than the index"));
      for (var name : List.of("s2", "s3")) {
        machines.stop(name);
        var token = machines.invite("a1", "--roles=storage");
        machines.start(
            name, Map.of(JoinOptions.TOKEN_VARIABLE, token, JoinOptions.REJOIN_VARIABLE, "true"));
      }
      assertThat(command("node", "list")).doesNotContain("another list");
      assertThat(connectedNodeCount(hiddenKeys, honest)).isZero();
      await(() -> !findings().contains("another list"));
    }
    try (var s3 = machines.client("a1")) {
      assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key("0")).asByteArray()).isNotEmpty();
    }
  }

  private record Thief(MemberKeys keys, Machines list) implements MemberPort.Handler {
    @Override
    public List<Credential> credentials() {
      return List.of();
    }

    @Override
    public boolean isMember(String key) {
      return true;
    }

    @Override
    public String respond(String key, Optional<Credential> credential, String request) {
      return AdminJson.write(MemberReply.list(list));
    }
  }

  private boolean trusts(String name, Machine other) {
    try {
      return machines.membership(name).machines().isMember(other.key());
    } catch (IOException unreadable) {
      throw new AssertionError(unreadable);
    }
  }

  /** Returns the number of the nodes s2 and s3 that let the hidden member use their disks. */
  private static long connectedNodeCount(MemberKeys keys, Machines list) throws Exception {
    var credentials =
        keys.credentials("hidden", Set.of(ProcessRole.GATEWAY), Instant.now(), (_, _) -> true);
    var addresses =
        Stream.of("s2", "s3")
            .map(name -> new StorageNodes.Address(name, list.member(name).orElseThrow().address()))
            .toList();
    try (var nodes =
        StorageNodes.connect(
            keys.cluster(),
            "hidden",
            addresses,
            new ClusterSecurity.MutualTls(credentials),
            Activity.constant(),
            new SimpleMeterRegistry())) {
      var _ = nodes.awaitAll(Deadline.after(Duration.ofSeconds(10)));
      return nodes.states().stream().filter(node -> node.offlineReason().isEmpty()).count();
    }
  }

  private MemberReply greet(Membership from, Greeting greeting) throws IOException {
    var to = machines.membership("a1").self();
    var peer = new MemberPort.Peer.WithKey(to.key());
    return AdminJson.read(
        MemberPort.ask(to.joinAddress(), from.keys(), peer, AdminJson.write(greeting), TIMEOUT),
        MemberReply.class);
  }

  /** Writes a body in the index, a stripe and a pack over HTTPS, and reads them over HTTP. */
  private void writeAndRead() throws IOException {
    var endpoint = URI.create("https://localhost:" + machines.store("g1").address().getPort());
    try (var writer = StoreProcess.client(endpoint, folder.resolve("ca/ca.pem"));
        var reader = machines.client("a1")) {
      if (objectCount == 0) {
        reader.createBucket(r -> r.bucket("kept"));
      }
      for (int size : List.of(200_000, 2000, 5 << 20)) {
        var key = String.valueOf(objectCount++);
        var body = Bodies.of(objectCount, size);
        writer.putObject(r -> r.bucket("kept").key(key), RequestBody.fromBytes(body));
        assertThat(reader.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .isEqualTo(body);
      }
    }
  }

  private String findings() throws IOException {
    return machines.pages("a1").json("/status").get("findings").toString();
  }

  private String command(String... words) {
    return CommandOutput.printed(
        0,
        Stream.concat(Stream.of(words), Stream.of("--data=" + folder.resolve("a1")))
            .toArray(String[]::new));
  }

  /** Polls slowly, so that the polls do not delay the work. */
  private static void await(Callable<Boolean> condition) throws Exception {
    Waiting.await(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofMillis(500));
          return condition.call();
        });
  }
}
