package ninebark.metadata.raft.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import ninebark.metadata.BucketName;
import ninebark.metadata.Query;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.GroupTest;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.TestGroup;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.trust.Credentials;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class MutualTlsTest {
  private static final char[] PASSWORD = "password".toCharArray();

  /** Limits of a client that will be refused, which it notices only by a timeout. */
  private static final IndexLimits IMPATIENT =
      IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofSeconds(1));

  @TempDir Path folder;

  /** Returns a key with its own certificate for 127.0.0.1. */
  private KeyStore key(String name) throws Exception {
    var file = folder.resolve(name + ".p12");
    var keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                name,
                "-keyalg",
                "EC",
                "-dname",
                "CN=" + name,
                "-ext",
                "san=ip:127.0.0.1",
                "-storetype",
                "PKCS12",
                "-keystore",
                file.toString(),
                "-storepass",
                new String(PASSWORD))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    assertThat(keytool.waitFor()).isZero();
    var store = KeyStore.getInstance("PKCS12");
    try (var in = Files.newInputStream(file)) {
      store.load(in, PASSWORD);
    }
    return store;
  }

  private static IndexTransport tls(KeyStore key, Certificate trusted) throws Exception {
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(key, PASSWORD);
    var anchors = KeyStore.getInstance("PKCS12");
    anchors.load(null, PASSWORD);
    anchors.setCertificateEntry("ca", trusted);
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(anchors);
    return new IndexTransport.MutualTls(
        keys.getKeyManagers()[0], trust.getTrustManagers()[0], _ -> () -> true, List::of);
  }

  private static RemoteIndex connect(TestGroup group, IndexTransport transport, IndexLimits limits)
      throws IOException {
    return RemoteIndex.connect(
        group.group, transport, limits, InstantSource.system(), new SimpleMeterRegistry());
  }

  @Test
  void only_replicas_and_clients_of_the_cluster_can_connect() throws Exception {
    var ours = key("ours");
    var transport = tls(ours, ours.getCertificate("ours"));
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      for (var peer : group.group.peers()) {
        group.open(peer.id(), new ReplicaMode.InitialVoter(group.group, peer.id(), transport));
      }
      group.leader();
      try (var remote = connect(group, transport, IndexLimits.DEFAULT)) {
        var bucket = GroupTest.bucket(remote);
        remote.submit(RaftIndexTest.put(bucket, "key", "body"));
        group.commonHash();
      }
      var find = new Query.FindBucket(new BucketName("bucket"));
      try (var plain = connect(group, TestGroup.PLAINTEXT, IMPATIENT);
          var stranger =
              connect(group, tls(key("theirs"), ours.getCertificate("ours")), IMPATIENT)) {
        assertThatThrownBy(() -> plain.query(find)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> stranger.query(find)).isInstanceOf(IOException.class);
      }
    }
  }

  private static IndexTransport of(MemberKeys keys, String node, ProcessRole role)
      throws IOException {
    return of(keys.credentials(node, Set.of(role), Instant.now(), (_, _) -> true));
  }

  private static IndexTransport of(Credentials credentials) {
    return new IndexTransport.MutualTls(
        credentials.keys(),
        credentials.trust(Set.of(ProcessRole.INDEX, ProcessRole.GATEWAY), ProcessRole.INDEX),
        credentials::acceptance,
        List::of);
  }

  @Test
  void open_connections_are_useless_once_either_side_is_removed() throws Exception {
    var now = Instant.now();
    var keys = MemberKeys.generate(UUID.randomUUID(), now);
    var isClientMember = new AtomicBoolean(true);
    var isServerMember = new AtomicBoolean(true);
    var server = of(keys.credentials("s", ProcessRole.ALL, now, (_, _) -> isClientMember.get()));
    var client = of(keys.credentials("c", ProcessRole.ALL, now, (_, _) -> isServerMember.get()));
    try (var group = new TestGroup(folder.resolve("group"), 1, IndexLimits.DEFAULT)) {
      var id = group.group.peers().getFirst().id();
      group.open(id, new ReplicaMode.InitialVoter(group.group, id, server));
      group.leader();
      var find = new Query.FindBucket(new BucketName("bucket"));
      for (var isVoter : List.of(isClientMember, isServerMember)) {
        try (var remote = LeaderClient.open(group.group, client);
            var voters = IndexVoters.connect(group.group, client)) {
          Waiting.await(() -> catchThrowable(() -> remote.query(find)) == null);
          assertThat(voters.list(Waiting.TIMEOUT)).hasSize(1);

          isVoter.set(false);

          assertThatThrownBy(() -> remote.query(find)).isInstanceOf(IOException.class);
          if (!isClientMember.get()) {
            // This request goes to a service of Ratis.
            assertThatThrownBy(() -> voters.list(Duration.ZERO)).isInstanceOf(IOException.class);
          }
          isVoter.set(true);
        }
      }
    }
  }

  @Test
  void only_certificates_of_replicas_and_gateways_are_accepted() throws Exception {
    var authority = MemberKeys.generate(UUID.randomUUID(), Instant.now());
    try (var group = new TestGroup(folder.resolve("group"), 3, IndexLimits.DEFAULT)) {
      for (var peer : group.group.peers()) {
        var transport = of(authority, peer.id(), ProcessRole.INDEX);
        group.open(peer.id(), new ReplicaMode.InitialVoter(group.group, peer.id(), transport));
      }
      group.leader();
      var find = new Query.FindBucket(new BucketName("bucket"));
      try (var gateway =
              connect(group, of(authority, "gateway-1", ProcessRole.GATEWAY), IndexLimits.DEFAULT);
          var storage = connect(group, of(authority, "node-1", ProcessRole.STORAGE), IMPATIENT)) {
        GroupTest.bucket(gateway);
        assertThat(gateway.query(find)).isPresent();
        assertThatThrownBy(() -> storage.query(find)).isInstanceOf(IOException.class);
      }
    }
  }
}
