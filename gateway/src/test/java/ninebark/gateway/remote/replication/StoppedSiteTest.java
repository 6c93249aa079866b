package ninebark.gateway.remote.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.Bucket;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A second site gets all secret keys, but none after its replication was stopped. */
class StoppedSiteTest {
  private final TestStore store = TestStore.start();
  private final SignedHttp owner = SignedHttp.other(store);

  /** It refuses each request, which then shows as a failure. */
  private final ReplicationTarget site =
      new ReplicationTarget(store.endpoint(), "", "unknown", "secret", Bandwidth.UNLIMITED, true);

  private final IdentityReplication identities = identitiesOfGateway();

  /** Those of another gateway. Stopping needs no client of the site. */
  private final ReplicatedBuckets buckets =
      new ReplicatedBuckets(store.index, store.replicationTargets(), null, identitiesOfGateway());

  @AfterEach
  void close() {
    identities.close();
    store.close();
  }

  private IdentityReplication identitiesOfGateway() {
    return new IdentityReplication(store.identities().shared(), InstantSource.system());
  }

  private Bucket replicated(String name) throws IOException {
    assertThat(owner.put("/" + name, "", "x-amz-bucket-object-lock-enabled: true").status())
        .isEqualTo(200);
    var bucket = store.index.findBucket(name).orElseThrow();
    store.replicationTargets().add(bucket, site.of(name));
    setRule(name);
    return bucket;
  }

  private void setRule(String bucket) {
    var rules =
        """
        <ReplicationConfiguration><Role></Role><Rule><Status>Enabled</Status><Prefix></Prefix>
        <Destination><Bucket>arn:aws:s3:::%s</Bucket></Destination></Rule></ReplicationConfiguration>
        """;
    assertThat(owner.put("/" + bucket + "?replication", rules.formatted(bucket)).status())
        .isEqualTo(200);
  }

  @Test
  void a_gateway_that_has_missed_the_stop_sends_no_users_when_it_leads() throws IOException {
    buckets.stop(replicated("photos"), "");
    var roundCount = new AtomicInteger();
    identities.start(() -> roundCount.incrementAndGet() > 0, buckets::getsAll);

    identities.add(site.of("photos"));

    Waiting.await(() -> roundCount.get() > 1);
    assertThat(identities.failures()).isEmpty();
    var _ = replicated("another");
    Waiting.await(() -> !identities.failures().isEmpty());
  }

  @Test
  void no_rule_of_a_tenant_makes_a_stopped_site_get_everything_again() throws IOException {
    var first = replicated("first");
    var last = replicated("last");
    var _ = replicated("paused");
    assertThat(owner.delete("/paused?replication").status()).isEqualTo(200);
    buckets.stop(first, "");
    assertThat(buckets.getsAll(site.of("first"))).isTrue();
    buckets.stop(last, "");

    for (var name : List.of("first", "last", "paused")) {
      setRule(name);
      assertThat(buckets.getsAll(site.of(name))).as(name).isFalse();
    }
  }
}
