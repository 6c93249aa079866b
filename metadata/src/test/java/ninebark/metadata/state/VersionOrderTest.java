package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.LockSettings;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.WorkBudget;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random histories of one key that gets versions from clients, from replication, from a restore and
 * from a migration. They are checked against a list of its versions.
 */
class VersionOrderTest {
  private static final String KEY = "key";

  /**
   * Few ids, so that they meet. Those of another Ninebark contain numbers that this one uses too.
   */
  private static final List<VersionId> FOREIGN_IDS =
      List.of(
          VersionId.NULL,
          VersionId.NULL,
          new VersionId.Imported("a".repeat(16)),
          new VersionId.Imported("b".repeat(16)),
          new VersionId.Imported("z".repeat(16)),
          new VersionId.Numbered(500, 2),
          new VersionId.Numbered(500, 4),
          new VersionId.Numbered(500, 7));

  /**
   * @param content empty for a delete marker
   */
  private record Version(VersionId id, Instant time, Optional<Content> content) {
    static final Comparator<Version> BY_AGE =
        Comparator.comparing(Version::time).thenComparing(version -> version.id().text());
  }

  private static final class History {
    final OneBucket bucket = new OneBucket(Versioning.ENABLED);
    final Random random;

    /** The newest first. */
    final List<Version> versions = new ArrayList<>();

    final List<Content> removed = new ArrayList<>();
    int changeCount;

    History(long seed) {
      random = new Random(seed);
      bucket.submit(new Command.SetNotifications(ID, "rules", Set.of("queue")));
    }

    <T> T oneOf(List<T> values) {
      return values.get(random.nextInt(values.size()));
    }

    VersionId anyId() {
      return versions.isEmpty() || random.nextInt(4) == 0
          ? oneOf(FOREIGN_IDS)
          : oneOf(versions).id();
    }

    Optional<Version> find(VersionId id) {
      return versions.stream().filter(version -> version.id().equals(id)).findFirst();
    }

    void remove(Version version) {
      versions.remove(version);
      version.content().ifPresent(removed::add);
    }

    void step() {
      bucket.nowMillis += random.nextInt(2);
      var content =
          Optional.<Content>of(bucket.stripe(1 + random.nextInt(9)))
              .filter(_ -> random.nextInt(3) > 0);
      var foreign =
          new Version(oneOf(FOREIGN_IDS), bucket.now().plusMillis(random.nextInt(-3, 2)), content);
      switch (random.nextInt(7)) {
        case 0 -> write(content);
        case 1 -> migrate(foreign);
        case 2 -> restore(foreign, Optional.of(anyId()).filter(_ -> random.nextInt(3) > 0));
        case 3 -> delete(anyId());
        default -> replicate(foreign);
      }
    }

    void write(Optional<Content> content) {
      var id =
          content.isPresent()
              ? bucket.put(KEY, content.get())
              : ((Reply.DeleteObject.MarkerAdded) bucket.delete(KEY)).version();
      versions.addFirst(new Version(id, bucket.now(), content));
      changeCount++;
    }

    void delete(VersionId id) {
      bucket.submit(OneBucket.deleting(KEY, id));
      changeCount += find(id).isPresent() ? 1 : 0;
      find(id).ifPresent(this::remove);
    }

    /** A migration adds only the newest version, and replaces only a null version. */
    void migrate(Version version) {
      boolean isAccepted =
          (versions.isEmpty() || !versions.getFirst().time().isAfter(version.time()))
              && (version.id().equals(VersionId.NULL) || find(version.id()).isEmpty());
      offer(version, new ImportedVersion(version.id(), version.time()), isAccepted, 0);
    }

    /** A replica takes its place by its time, and replaces only an older null version. */
    void replicate(Version version) {
      boolean isAccepted =
          find(version.id()).stream()
              .allMatch(
                  same -> same.id().equals(VersionId.NULL) && same.time().isBefore(version.time()));
      long newerCount =
          versions.stream().takeWhile(each -> Version.BY_AGE.compare(each, version) > 0).count();
      offer(
          version,
          new ImportedVersion(version.id(), version.time(), true),
          isAccepted,
          (int) newerCount);
    }

    /** A restore names the place, and replaces nothing. */
    void restore(Version version, Optional<VersionId> above) {
      var below = above.flatMap(this::find);
      var place = Optional.of(new ImportedVersion.Place(above));
      offer(
          version,
          new ImportedVersion(version.id(), version.time(), true, place),
          find(version.id()).isEmpty() && above.isPresent() == below.isPresent(),
          below.map(versions::indexOf).orElse(versions.size()));
    }

    void offer(Version version, ImportedVersion imported, boolean isAccepted, int position) {
      var reply =
          bucket.reply(
              version.content().isPresent()
                  ? OneBucket.importing(KEY, version.content().get(), imported)
                  : new Command.ImportDeleteMarker(ID, new ObjectKey(KEY), imported));
      if (!isAccepted) {
        assertThat(reply).as("%s into %s", imported, versions).isEqualTo(new Reply.OutOfOrder());
        return;
      }
      var id = Optional.of(version.id()).filter(each -> !each.equals(VersionId.NULL));
      assertThat(reply)
          .as("%s into %s", imported, versions)
          .isEqualTo(
              version.content().isPresent()
                  ? new Reply.PutObject.Stored(OneBucket.ETAG, version.time(), id)
                  : new Reply.ImportDeleteMarker.Added());
      find(version.id()).ifPresent(this::remove);
      versions.add(position, version);
      changeCount++;
    }

    Optional<Content> read(VersionId id) {
      var read = new Query.ReadObject(ID, new ObjectKey(KEY), new VersionSelector.Exactly(id));
      return bucket.query(read).hit().map(Query.StoredObject::content);
    }

    void compare() {
      assertThat(bucket.versions())
          .map(listed ->
              new Version(
                  listed.id(),
                  listed.lastModified(),
                  listed.object().flatMap(_ -> read(listed.id()))))
          .isEqualTo(versions);
      for (var id : FOREIGN_IDS) {
        assertThat(read(id)).isEqualTo(find(id).flatMap(Version::content));
      }
      assertThat(bucket.find(KEY).map(Query.StoredObject::content))
          .isEqualTo(versions.stream().findFirst().flatMap(Version::content));
      long bytes =
          versions.stream()
              .flatMap(each -> each.content().stream())
              .mapToLong(OneBucket::lengthOf)
              .sum();
      assertThat(bucket.query(new Query.MeasureUse(ID)))
          .isEqualTo(new Query.Count(versions.size(), bytes));
    }
  }

  @Test
  void versions_of_all_sources_take_their_places_and_replace_only_null_versions() {
    long seed = Seeds.choose();
    for (int round = 0; round < 20; round++) {
      var history = new History(seed + round);
      for (int step = 0; step < 25; step++) {
        history.step();
        history.compare();
      }
      var bucket = history.bucket;
      assertThat(bucket.query(new Query.ListChanges(0, ID, 0, 1_000))).hasSize(history.changeCount);
      assertThat(bucket.collectGarbage()).isEqualTo(OneBucket.extentsOf(history.removed));
      bucket.checkThatDeletionsLeaveNothing();
    }
  }

  @Test
  void no_imported_version_replaces_a_null_version_that_may_not_be_deleted() {
    Function<Boolean, Command<?>> hold =
        on ->
            new Command.SetLegalHold(
                ID, new ObjectKey(KEY), new VersionSelector.Exactly(VersionId.NULL), on);
    Function<Boolean, Command<?>> mfa =
        on ->
            on
                ? new Command.PutDocument(ID, DocumentName.MFA_DELETE, "")
                : new Command.DeleteDocument(ID, DocumentName.MFA_DELETE);
    for (var protect : List.of(hold, mfa)) {
      for (boolean isReplica : List.of(true, false)) {
        var bucket = new OneBucket(Versioning.OFF);
        var kept = bucket.stripe(1);
        bucket.put(KEY, kept);
        bucket.set(Versioning.ENABLED);
        bucket.submit(new Command.SetLockSettings(ID, new LockSettings(Optional.empty())));
        bucket.reply(protect.apply(true));
        var later = bucket.now().plusSeconds(1);
        var withoutId = new ImportedVersion(VersionId.NULL, later, isReplica);
        var replace = OneBucket.importing(KEY, bucket.stripe(2), withoutId);

        assertThat(bucket.reply(replace)).isEqualTo(new Reply.OutOfOrder());
        assertThat(bucket.reply(new Command.ImportDeleteMarker(ID, new ObjectKey(KEY), withoutId)))
            .isEqualTo(new Reply.OutOfOrder());
        var withId = new ImportedVersion(FOREIGN_IDS.getLast(), later, isReplica);
        assertThat(bucket.reply(OneBucket.importing(KEY, bucket.stripe(3), withId)))
            .isInstanceOf(Reply.PutObject.Stored.class);
        assertThat(bucket.reply(replace))
            .as("as a noncurrent version")
            .isEqualTo(new Reply.OutOfOrder());
        assertThat(bucket.collectGarbage()).isEmpty();

        bucket.reply(protect.apply(false));
        assertThat(bucket.reply(replace)).isInstanceOf(Reply.PutObject.Stored.class);
        assertThat(bucket.collectGarbage()).isEqualTo(kept.extents());
      }
    }
  }

  @Test
  void without_versioning_an_imported_object_replaces_the_older_one() {
    var bucket = new OneBucket(Versioning.OFF);
    var older = bucket.stripe(1);
    bucket.put(KEY, older);
    bucket.submit(new Command.SetNotifications(ID, "rules", Set.of("queue")));
    var newer = bucket.stripe(2);

    bucket.submit(
        OneBucket.importing(KEY, newer, new ImportedVersion(VersionId.NULL, bucket.now())));

    assertThat(bucket.contents(KEY)).containsExactly(newer);
    assertThat(bucket.collectGarbage()).isEqualTo(older.extents());
    assertThat(bucket.query(new Query.ListChanges(0, ID, 0, 10))).hasSize(1);
    bucket.checkThatDeletionsLeaveNothing();
  }

  @Test
  void a_new_object_replaces_the_marker_that_hides_the_object_of_the_origin() {
    var bucket = new OneBucket(Versioning.OFF, DocumentName.ORIGIN);
    bucket.submit(OneBucket.deleting(KEY, VersionId.NULL));
    assertThat(bucket.query(new Query.FindMissingKeys(ID, List.of(new ObjectKey(KEY))))).isEmpty();

    bucket.put(KEY, bucket.stripe(2));

    assertThat(bucket.query(new Query.MeasureUse(ID))).isEqualTo(new Query.Count(1, 2));
    assertThat(bucket.versions()).hasSize(1);
  }

  @Test
  void a_multipart_object_of_another_store_keeps_its_id_and_is_accepted_once() {
    var bucket = new OneBucket(Versioning.ENABLED);
    var local = bucket.put(KEY, bucket.stripe(1));
    var imported = new ImportedVersion(FOREIGN_IDS.getLast(), Instant.ofEpochMilli(500), true);
    var replies = new ArrayList<Reply>();
    for (int attempt = 0; attempt < 2; attempt++) {
      replies.add(
          bucket.reply(importing(bucket.uploading(KEY, List.of(bucket.stripe(7))), imported)));
    }

    assertThat(replies)
        .containsExactly(
            new Reply.CompleteUpload.Completed(
                OneBucket.ETAG, imported.lastModified(), 7, Optional.of(imported.id())),
            new Reply.OutOfOrder());
    assertThat(bucket.versions()).map(VersionState::id).containsExactly(local, imported.id());
  }

  @Test
  void without_versioning_a_rename_releases_the_object_that_it_replaces() {
    var bucket = new OneBucket(Versioning.OFF);
    var replaced = bucket.stripe(1);
    var renamed = bucket.stripe(2);
    bucket.put(KEY, replaced);
    bucket.put("source", renamed);

    bucket.submit(
        new Command.RenameObject(
            ID, new ObjectKey(KEY), new ObjectKey("source"), Precondition.NONE, Precondition.NONE));

    assertThat(bucket.contents(KEY)).containsExactly(renamed);
    assertThat(bucket.collectGarbage()).isEqualTo(replaced.extents());
    bucket.checkThatDeletionsLeaveNothing();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_late_object_takes_its_place_below_more_versions_than_one_entry_can_move(boolean hasParts) {
    var bucket = new OneBucket(Versioning.ENABLED);
    var imported = new ImportedVersion(new VersionId.Imported("a".repeat(16)), Instant.EPOCH, true);
    int markerCount = WorkBudget.STEP_ROWS / 2;
    bucket.index.submitAll(
        Collections.nCopies(
            markerCount, new Command.DeleteObject(ID, new ObjectKey(KEY), Precondition.NONE)));
    var content = bucket.stripe(1);

    bucket.reply(
        hasParts
            ? importing(bucket.uploading(KEY, List.of(content)), imported)
            : OneBucket.importing(KEY, content, imported));

    assertThat(bucket.versions())
        .hasSize(markerCount + 1)
        .last()
        .extracting(VersionState::id)
        .isEqualTo(imported.id());
  }

  private static Command.CompleteUpload importing(
      Command.CompleteUpload own, ImportedVersion version) {
    return new Command.CompleteUpload(
        ID,
        own.key(),
        own.upload(),
        own.parts(),
        own.etag(),
        List.of(),
        Precondition.NONE,
        Optional.of(version));
  }
}
