package ninebark.gateway.remote.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.s3.targets.RefusedCount;
import ninebark.gateway.s3.targets.TargetComparison;
import ninebark.gateway.s3.targets.VersionScan;
import ninebark.gateway.s3.targets.VersionStatuses;
import ninebark.gateway.services.sites.MissingVersion;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Header;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.Reply;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Comparisons between two indexes. {@code SiteRepairTest} of the module deploy has two stores. */
class BucketVerifierTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final String ARN = ChangeFeed.REPLICATION + ":other:bucket";
  private static final List<ninebark.metadata.Tag> TAGS =
      List.of(new ninebark.metadata.Tag("a", "b"));

  private volatile Instant now = Instant.parse("2026-12-01T00:00:00Z");
  private final Site source = new Site().replicated("rules");
  private Site target = new Site();
  private final RefusedCount failedCount = new RefusedCount();
  private final List<VersionName> sent = new CopyOnWriteArrayList<>();
  private final List<ComparisonFormat.Request> requests = new ArrayList<>();
  private ReplicationDocument rules = rules(true);
  private Predicate<ObjectKey> isRefused = _ -> false;
  private boolean isDown;
  private long transferredBytes;

  private static ReplicationDocument rules(boolean copiesExisting) {
    return new ReplicationDocument(
        List.of(
            new Rule(
                "r",
                1,
                true,
                "",
                List.of(),
                true,
                true,
                copiesExisting,
                true,
                ARN,
                Optional.empty())));
  }

  private final class Site {
    final MemoryIndex index = new MemoryIndex(() -> now);
    Bucket bucket =
        ((Reply.CreateBucket.Created)
                index.submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "r")))
            .bucket();

    Site() {
      index.submit(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    }

    Site replicated(String text) {
      var set = new Command.SetReplication(bucket.id(), text, Set.of(ARN), Set.of());
      bucket = ((Reply.ChangeBucket.Changed) index.submit(set)).bucket();
      return this;
    }

    VersionName put(String key) {
      var put =
          new Command.PutObject(
              bucket.id(), new ObjectKey(key), object(Optional.empty()), Precondition.NONE);
      return new VersionName(
          put.key(), ((Reply.PutObject.Stored) index.submit(put)).version().orElseThrow());
    }

    void addMarker(String key) {
      index.submit(new Command.DeleteObject(bucket.id(), new ObjectKey(key), Precondition.NONE));
    }

    void delete(VersionName version) {
      index.submit(
          new Command.DeleteObject(
              bucket.id(), version.key(), exactly(version), Precondition.NONE, false));
    }

    void store(VersionState version) {
      var imported = new ImportedVersion(version.id(), version.lastModified(), true);
      if (version.object().isEmpty()) {
        index.submit(new Command.ImportDeleteMarker(bucket.id(), version.key(), imported));
      } else {
        var replica = object(Optional.of(imported));
        index.submit(new Command.PutObject(bucket.id(), version.key(), replica, Precondition.NONE));
      }
    }

    Optional<VersionState> find(VersionName version) {
      return VersionState.of(
          version.key(),
          index.query(new Query.HeadObject(bucket.id(), version.key(), exactly(version))));
    }

    Optional<ReplicationMark.State> status(VersionName version) {
      return ReplicationMark.find(find(version).orElseThrow().object().orElseThrow(), ARN)
          .map(ReplicationMark::state);
    }

    List<VersionName> names() throws IOException {
      var names = new ArrayList<VersionName>();
      var scan = VersionScan.versions(index, bucket.id(), Optional.empty());
      while (!scan.isAtEnd()) {
        names.add(scan.next(Optional.empty()).orElseThrow().name());
      }
      return names;
    }
  }

  private static NewObject object(Optional<ImportedVersion> imported) {
    var headers = imported.map(_ -> Header.REPLICA).stream().toList();
    return new NewObject(
        new ETag("e"),
        1,
        "STANDARD",
        OWNER,
        headers,
        List.of(),
        List.of(),
        List.of(),
        ObjectLock.NONE,
        new Content.Inline(new byte[1]),
        imported);
  }

  private static VersionSelector exactly(VersionName version) {
    return new VersionSelector.Exactly(version.id());
  }

  private final class Link implements TargetBucket, RangeRepair.Sender {
    @Override
    public ComparisonFormat.Response ask(ComparisonFormat.Request request) throws IOException {
      if (isDown) {
        throw new IOException("connection refused");
      }
      var question = ComparisonFormat.encode(request);
      var asked = ComparisonFormat.decodeRequest(question);
      var side =
          new TargetComparison(
              target.index,
              target.bucket,
              Optional.of(rules).filter(_ -> target.bucket.isReplicated()),
              Set.of(ARN));
      var answer =
          ComparisonFormat.encode(
              new ComparisonFormat.Response(
                  Instant.EPOCH, now, side.digests(asked), side.answers(asked)));
      requests.add(request);
      transferredBytes += question.length + answer.length;
      return ComparisonFormat.decodeResponse(answer);
    }

    @Override
    public int parallelCount() {
      return 1;
    }

    private void check(ObjectKey key) throws IOException {
      if (isRefused.test(key)) {
        throw new IOException("Access Denied");
      }
    }

    @Override
    public void send(List<VersionName> versions) throws IOException {
      for (var version : versions) {
        check(version.key());
      }
      sent.addAll(versions);
      versions.forEach(version -> source.find(version).ifPresent(target::store));
    }

    @Override
    public void sendAttributes(ObjectInfo version, boolean isNewer) {
      if (isNewer) {
        var selector = new VersionSelector.Exactly(version.version());
        target.index.submit(
            new Command.SetTags(target.bucket.id(), version.key(), selector, version.tags()));
      }
    }

    @Override
    public void delete(VersionName version, boolean isBypass) throws IOException {
      check(version.key());
      target.delete(version);
    }

    @Override
    public boolean wouldReplace(VersionState version) {
      return true;
    }

    @Override
    public boolean isTargetFault(IOException failure) {
      return false;
    }
  }

  /** Returns a new verifier, as a process has after its restart. */
  private BucketVerifier verifier() throws IOException {
    var statuses =
        new VersionStatuses(source.index, source.bucket.id(), ARN, rules, new RefusedCount());
    return new BucketVerifier(
        source.bucket, statuses, new Link(), new Link(), failedCount, () -> now);
  }

  private Verification verify() throws Exception {
    now = now.plusSeconds(1);
    sent.clear();
    assertThat(verifier().verify(now, () -> false)).isTrue();
    return Verification.read(source.index, source.bucket, ARN);
  }

  private void fill(int count) {
    for (int number = 0; number < count; number++) {
      source.put("photos/2026/%07d.jpg".formatted(number));
    }
  }

  @Test
  void a_target_with_an_old_state_gets_what_was_written_changed_and_deleted_since()
      throws Exception {
    var deleted = source.put("deleted");
    var tagged = source.put("tagged");
    verify();
    source.delete(deleted);
    source.index.submit(
        new Command.SetTags(source.bucket.id(), tagged.key(), exactly(tagged), TAGS));
    var added = source.put("added");
    source.addMarker("tagged");

    assertThat(verify().equalAt()).contains(now);

    assertThat(target.names()).isEqualTo(source.names()).hasSize(3);
    assertThat(target.find(tagged).orElseThrow().object().orElseThrow().tags()).isEqualTo(TAGS);
    assertThat(source.status(added)).contains(ReplicationMark.State.COMPLETED);
  }

  /** Verifies while the clock advances by ten minutes for each version that is sent. */
  private Verification verifySlowly() throws Exception {
    isRefused =
        _ -> {
          now = now.plus(Duration.ofMinutes(10));
          return false;
        };
    return verify();
  }

  @Test
  void a_slow_repair_of_a_small_bucket_does_not_postpone_the_next_comparison() throws Exception {
    source.put("key");
    assertThat(verifySlowly().isDue(now.plus(Duration.ofMinutes(5)), false, Activity.constant()))
        .isTrue();
  }

  @Test
  @Tag("gate")
  void a_large_bucket_with_a_slow_comparison_is_compared_less_often() throws Exception {
    fill(1_200);
    verify();
    source.put("the last key");

    var state = verifySlowly();

    assertThat(state.isDue(now.plus(Duration.ofMinutes(9)), false, Activity.constant())).isFalse();
    assertThat(state.isDue(now.plus(Duration.ofMinutes(10)), false, Activity.constant())).isTrue();
  }

  @Test
  void tags_that_clients_have_set_at_the_target_during_a_failover_stay() throws Exception {
    var version = source.put("key");
    verify();
    target.index.submit(
        new Command.SetTags(target.bucket.id(), version.key(), exactly(version), TAGS));

    assertThat(verify().equalAt()).contains(now);

    var replica = target.find(version).orElseThrow().object().orElseThrow();
    assertThat(replica.tags()).isEqualTo(TAGS);
    assertThat(Header.shown(replica.headers())).containsExactly(Header.REPLICA);
  }

  @Test
  void a_version_that_a_lifecycle_rule_of_the_target_has_expired_returns_only_in_a_resync()
      throws Exception {
    var version = source.put("key");
    var newer = source.put("key");
    verify();
    var bucket = target.index.findBucket("bucket").orElseThrow();
    var since = target.find(newer).orElseThrow().lastModified();
    var old = new Command.LifecycleTarget.Noncurrent(version.id(), since, List.of(), 0);
    target.index.submit(new Command.Expire(bucket.id(), version.key(), bucket.epoch(), old));

    assertThat(verify().equalAt()).contains(now);

    assertThat(target.find(version)).isEmpty();
    assertThat(source.status(version)).contains(ReplicationMark.State.EXPIRED);
    assertThat(verifier().resync("requested", false, () -> false)).isTrue();
    assertThat(target.find(version)).isPresent();
  }

  @Test
  void a_source_with_an_old_state_does_not_undo_later_tags() throws Exception {
    var version = source.put("key");
    source.index.submit(
        new Command.SetTags(source.bucket.id(), version.key(), exactly(version), List.of()));
    verify();
    target.index.submit(
        new Command.SetTags(target.bucket.id(), version.key(), exactly(version), TAGS));

    verify();

    assertThat(target.find(version).orElseThrow().object().orElseThrow().tags()).isEqualTo(TAGS);
  }

  @Test
  void lost_versions_are_sent_again_although_the_feed_is_stuck_before_them() throws Exception {
    var stuck = now;
    now = now.plusSeconds(1);
    var confirmed = source.put("confirmed");
    verify();
    source.put("left to the feed");
    target = new Site();

    assertThat(verifier().verify(stuck, () -> false)).isTrue();

    assertThat(target.names()).containsExactly(confirmed);
    assertThat(Verification.read(source.index, source.bucket, ARN).equalAt()).contains(stuck);
  }

  @Test
  void a_lost_version_with_a_future_date_is_sent_again() throws Exception {
    var correct = now;
    now = now.plus(Duration.ofDays(1_000));
    var misdated = source.put("misdated");
    verify();
    var neverSent = source.put("never sent");
    now = correct;
    target = new Site();

    verify();

    assertThat(target.names()).containsExactly(misdated, neverSent);
  }

  @Test
  void a_version_that_the_source_has_lost_stays_at_the_target() throws Exception {
    var lost = new Site().replicated("rules");
    var version = lost.put("key");
    target.store(lost.find(version).orElseThrow());

    verify();

    assertThat(target.names()).containsExactly(version);
  }

  @Test
  void a_new_rule_deletes_nothing_that_was_deleted_before_it() throws Exception {
    var version = source.put("key");
    verify();
    source.delete(version);
    now = now.plusSeconds(1);
    source.replicated("rules that replicate deletions");

    verify();

    assertThat(target.names()).containsExactly(version);
  }

  @Test
  void a_version_that_was_restored_after_its_deletion_stays() throws Exception {
    var version = source.find(source.put("key")).orElseThrow();
    source.delete(version.name());
    source.store(version);

    verify();

    assertThat(target.names()).containsExactly(version.name());
  }

  @Test
  void a_deletion_at_a_site_that_replicates_back_is_not_undone() throws Exception {
    target.replicated("rules");
    var version = source.put("key");
    verify();
    target.delete(version);

    var pending = verify();
    target.index.submit(new Command.SaveReceived(0, target.bucket.id(), Map.of(ARN, 2L)));
    var refused = verify();

    assertThat(target.names()).isEmpty();
    assertThat(pending.missing()).isEmpty();
    assertThat(pending.equalAt().orElseThrow()).isBefore(now.minusSeconds(1));
    assertThat(refused.missing()).singleElement().asString().contains("deleted at the target");
  }

  @Test
  void a_rule_without_existing_objects_restores_only_what_was_replicated() throws Exception {
    var replicated = source.put("replicated");
    verify();
    var older = source.put("from before the rule");
    rules = rules(false);
    target = new Site();

    verify();

    assertThat(target.names()).containsExactly(replicated);
    assertThat(source.status(older)).isEmpty();
  }

  @Test
  void refused_versions_are_counted_once_and_reported_once_and_retried() throws Exception {
    var deleted = source.put("refused deletion");
    verify();
    source.delete(deleted);
    var refused = source.put("refused");
    for (int number = 0; number < 150; number++) {
      source.addMarker("refused marker " + number);
    }
    var other = source.put("taken");
    isRefused = key -> key.value().startsWith("refused");
    var before = now;

    verify();
    var state = verify();

    assertThat(failedCount.sum()).isEqualTo(152);
    assertThat(state.equalAt()).contains(before);
    assertThat(state.missing())
        .hasSize(MissingVersion.MAX_NAMED)
        .allMatch(each -> each.reason().equals("Access Denied"));
    assertThat(target.names()).containsExactly(deleted, other);
    assertThat(source.status(refused)).contains(ReplicationMark.State.FAILED);
    assertThat(source.index.query(new Query.ListChanges(0, source.bucket.id(), 0, 1000)))
        .filteredOn(change -> change.kind() == Change.Kind.FAIL_REPLICATION)
        .hasSize(1);
    assertThat(state.isDue(now.plusSeconds(15), false, Activity.constant())).isTrue();

    isRefused = _ -> false;
    assertThat(verify().equalAt()).contains(now);
    assertThat(failedCount.sum()).isZero();
    assertThat(target.names()).isEqualTo(source.names());
  }

  @Test
  @Tag("gate")
  void a_resync_goes_on_behind_its_finished_keys_after_a_failure_and_a_restart() throws Exception {
    fill(1_200);
    isRefused = key -> key.value().endsWith("0000001.jpg");
    assertThat(verifier().resync("gap", true, () -> true)).isFalse();
    isDown = true;
    assertThatThrownBy(() -> verifier().resync("gap", true, () -> true))
        .hasMessage("connection refused");
    isDown = false;
    requests.clear();

    assertThat(verifier().resync("gap", true, () -> false)).isTrue();

    assertThat(requests.getFirst().after()).contains(new ObjectKey("photos/2026/0000499.jpg"));
    assertThat(sent).hasSize(1_199).doesNotHaveDuplicates();
    assertThat(failedCount.sum()).isEqualTo(1);
  }

  @Test
  void the_earlier_equality_is_withdrawn_before_lost_versions_are_sent_again() throws Exception {
    fill(600);
    verify();
    target = new Site();

    assertThat(verifier().verify(now, () -> true)).isFalse();

    assertThat(Verification.read(source.index, source.bucket, ARN).equalAt()).isEmpty();
  }

  @Test
  void tombstones_are_forgotten_after_ninety_days() throws Exception {
    source.delete(source.put("old"));
    now = now.plus(Duration.ofDays(1));
    source.delete(source.put("new"));
    target.delete(target.put("not replicated"));

    source.index.submit(
        new Command.ForgetTombstones(now.minusSeconds(1).toEpochMilli(), Optional.empty()));

    var list = new Query.ListTombstones(source.bucket.id(), Optional.empty(), 10);
    assertThat(source.index.query(list).tombstones())
        .extracting(Tombstone::key)
        .containsExactly(new ObjectKey("new"));
    assertThat(target.index.query(list).tombstones()).isEmpty();
  }

  /** {@code -Dninebark.keys=1000000} sets the number of versions. */
  @Test
  @Tag("gate")
  void equal_sites_exchange_few_bytes_and_one_difference_few_more() throws Exception {
    int count = Integer.getInteger("ninebark.keys", Soak.choose(12_000, 60_000));
    fill(count);
    verify();
    transferredBytes = 0;
    requests.clear();

    assertThat(verify().equalAt()).contains(now);
    System.out.printf(
        "%,d equal versions: %d requests, %,d bytes%n", count, requests.size(), transferredBytes);
    assertThat(transferredBytes).isLessThan(1_000 + count / 200);

    var lost = source.names().get(count / 2);
    target.delete(lost);
    verify();
    assertThat(sent).containsExactly(lost);
    assertThat(transferredBytes).isLessThan(100_000);
  }
}
