package ninebark.deploy.membership;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;

/**
 * The members of a cluster without their stores. They run the product's admission, exchange and
 * survey, and keep real files. The index is in memory, and requests are calls instead of TLS
 * connections.
 */
final class ModelCluster implements AutoCloseable {
  static final Duration VALIDITY = Duration.ofHours(1);

  private static final NinebarkConfig CONFIG = NinebarkConfig.DEFAULT;

  final MemoryIndex index = new MemoryIndex(InstantSource.system());
  final RootKeys rootKeys = RootKeys.of(RootKeys.Version.random().key());
  final MemberClient client = new MemberClient(this::call);
  final List<Node> nodes = new ArrayList<>();

  /** The machines that listen, by their hosts. */
  final Map<String, MemberPort.Handler> ports = new ConcurrentHashMap<>();

  Instant now = Instant.parse("2027-01-02T00:00:00Z");

  /** Runs once, after the next caller has proved a token and before it gets its turn. */
  Optional<Step> duringNextAdmission = Optional.empty();

  private final Path folder;

  interface Step {
    void run() throws IOException;
  }

  /** Founds the cluster with a machine that has all roles, and always reaches the index. */
  ModelCluster(Path folder) throws IOException {
    this.folder = folder;
    var keys = newKeys();
    var self = Machine.of("first", "first", address("first"), keys.fingerprint(), ProcessRole.ALL);
    var own = Membership.of(Membership.Stage.MEMBER, keys).with(new Machines(List.of(self)));
    nodes.add(new Node(own));
    first().start();
  }

  static MemberKeys newKeys() throws IOException {
    return MemberKeys.generate(UUID.randomUUID(), Instant.now());
  }

  static InetSocketAddress address(String host) {
    return JoinOptions.parseAddress(host);
  }

  Node first() {
    return nodes.getFirst();
  }

  Machines listOfIndex() throws IOException {
    return Machines.update(index, stored -> stored);
  }

  void remove(Machine machine) throws IOException {
    first().file.learn(Machines.update(index, stored -> stored.with(machine.removed())));
  }

  /** Asks for admission as a machine that listens at its address meanwhile. */
  MemberReply apply(String name, MemberKeys keys, JoinToken token) throws IOException {
    var applicant =
        new Applicant(
            name,
            Optional.empty(),
            name,
            Machine.DEFAULT_PORT,
            true,
            Set.of(),
            keys.publicKey(),
            Optional.empty());
    var listener = new FixedList(keys, new Machines(List.of()));
    ports.putIfAbsent(name, listener);
    try {
      var peer = new MemberPort.Peer.WithToken(token);
      return client.apply(address(token.host()), keys, peer, applicant);
    } catch (IOException failure) {
      return MemberReply.refused(failure.toString());
    } finally {
      ports.remove(name, listener);
    }
  }

  Node join(JoinToken token) throws IOException {
    var keys = newKeys();
    var reply = apply("m" + nodes.size(), keys, token);
    var secrets = reply.secrets().orElseThrow(() -> new AssertionError("not admitted: " + reply));
    var own =
        secrets.certificate().isPresent()
            ? keys.withCertificate(secrets.authorityCertificate(), secrets.certificate().get())
            : keys.withAuthority(secrets.authorityCertificate(), secrets.authorityKey());
    var node =
        new Node(Membership.of(Membership.Stage.MEMBER, own).with(reply.machines().orElseThrow()));
    nodes.add(node);
    node.start();
    return node;
  }

  private String call(
      InetSocketAddress to, MemberKeys caller, MemberPort.Peer peer, String text, Duration timeout)
      throws IOException {
    var port = ports.get(to.getHostString());
    var key = caller.fingerprint();
    if (port == null
        || (peer instanceof MemberPort.Peer.WithKey(var expected)
            && !port.keys().fingerprint().equals(expected))) {
      throw new ConnectException("the machine is not at " + to);
    }
    if (!(peer instanceof MemberPort.Peer.WithToken(var token))) {
      return port.respond(key, Optional.empty(), port.isMember(key) ? text : "");
    }
    var proved =
        port.credentials().stream()
            .filter(one -> one.secret().equals(token.secretText()))
            .findFirst();
    var meanwhile = duringNextAdmission;
    duringNextAdmission = Optional.empty();
    if (meanwhile.isPresent()) {
      meanwhile.get().run();
    }
    return port.respond(key, proved, proved.isPresent() ? text : "");
  }

  /** A port that answers every request with one list. */
  record FixedList(MemberKeys keys, Machines list) implements MemberPort.Handler {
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

  /** One honest machine. Only its file survives a stop. */
  final class Node implements Admission.Cluster {
    /** Its entry at its admission. */
    final Machine machine;

    MembershipFile file;
    boolean isCutOffFromIndex;
    private final DataFolder data;
    private MemberServer server;
    private ListExchange exchange;

    private Node(Membership own) throws IOException {
      machine = own.self();
      data = DataFolder.open(folder.resolve(machine.name()));
      own.write(data.root());
    }

    boolean runs() {
      return ports.get(machine.host()) instanceof MemberServer.Handler;
    }

    void stop() {
      ports.remove(machine.host());
    }

    void start() throws IOException {
      stop();
      file = new MembershipFile(data, CONFIG, Membership.read(data.root()).orElseThrow());
      server = new MemberServer(data, CONFIG, JoinOptions.NONE, () -> now, () -> {}, client);
      exchange = new ListExchange(file, client, List.of());
      var _ = exchange.askAllAtStart();
      if (machine.holdsKeys()) {
        var root = new RootCredentials("ROOT", "secret", RootCredentials.Source.ENVIRONMENT);
        var keys =
            new Admission.StoreKeys(data.rootKey(CONFIG, Map.of()), rootKeys, Optional.of(root));
        var gateway =
            new Admission.Gateway(Optional::empty, (_, _, _, _, _) -> "", Optional.of(this));
        server.admitWith(
            new Admission(
                keys, Optional.of(gateway).filter(_ -> machine.has(ProcessRole.GATEWAY))));
      }
      ports.put(machine.host(), server.new Handler(file));
      followList();
    }

    private boolean readsIndex() {
      return this == first()
          || (machine.holdsKeys()
              && !isCutOffFromIndex
              && file.get().machines().isMember(first().machine.key()));
    }

    /** Takes one turn of the member's workers. A member ends when it hears of its own removal. */
    void followList() throws IOException {
      if (runs() && readsIndex()) {
        var _ = file.syncWith(index);
      } else if (runs()) {
        var _ = exchange.findAny();
      }
      if (file.get().self().isRemoved()) {
        stop();
      }
    }

    JoinToken invite(Set<ProcessRole> roles) throws IOException {
      var terms = new MemberServer.Terms(VALIDITY, roles, Optional.empty(), Set.of());
      return server.invite(file, terms).token();
    }

    /** Returns what {@code ninebark node list} shows on this machine. */
    MembersView view() throws IOException {
      return new MembersView(machines().members(), new ListSurvey(file, exchange).askAll());
    }

    /** Starts the machine with {@code --rejoin} and a new token. */
    void rejoin() throws IOException {
      stop();
      var reply = apply(machine.name(), file.get().keys(), first().invite(machine.roles()));
      file.get().with(reply.machines().orElseThrow()).write(data.root());
      start();
    }

    @Override
    public Machines machines() throws IOException {
      if (!readsIndex()) {
        throw new IOException("the index does not respond");
      }
      return file.syncWith(index);
    }

    @Override
    public void add(Machine added, Set<JoinReview.Loss> accepted) throws IOException {
      file.learn(Machines.update(index, stored -> stored.withNew(added)));
    }

    @Override
    public Optional<String> removeReplaced(Machine replaced) throws IOException {
      remove(replaced);
      return Optional.empty();
    }

    @Override
    public boolean isGrowing() {
      return false;
    }

    @Override
    public Optional<Set<DiskId>> addDisks(Machine owner, List<DiskLocation> disks) {
      return Optional.of(Set.of());
    }
  }

  @Override
  public void close() throws IOException {
    for (var node : nodes) {
      node.data.close();
    }
  }
}
