package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.metadata.BucketName;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What one partition answers while it still has rows of its neighbours. */
class PartitionQueriesTest {
  private final TestPartition root = TestPartition.withBucket();

  private static <R> Optional<R> ask(TestPartition partition, Query<R> query) {
    return new OwnRows(partition.rows, partition.bounds()).evaluate(query);
  }

  @Test
  void a_partition_never_answers_from_its_outdated_rows_of_another_partitions_key() {
    List.of("a", "m", "z").forEach(root::put);
    var next = root.split(BUCKET, "m");

    for (var name : List.of("a", "m", "z")) {
      var owner = name.equals("a") ? root : next;
      var object = new Query.RequestedObject(key(name), Query.ObjectPart.METADATA);
      var version = List.of(new Query.VersionName(key(name), VersionId.NULL));
      for (var query :
          List.<Query<?>>of(
              new Query.HeadObject(BUCKET, key(name)),
              new Query.ReadVersions(BUCKET, version),
              new Query.ReadBodies(BUCKET, version),
              new Query.ReadReferences(BUCKET, version, 0),
              new Query.ListParts(BUCKET, key(name), root.newUploadId(), 0, 1),
              new Query.ReadAccessState(
                  Optional.of(new BucketName("bucket")), Optional.of(object)))) {
        for (var partition : List.of(root, next)) {
          assertThat(ask(partition, query).isPresent())
              .as("%s", query)
              .isEqualTo(partition.equals(owner));
        }
      }
    }
    var both = Stream.of("a", "z").map(name -> new Query.VersionName(key(name), VersionId.NULL));
    assertThat(ask(root, new Query.ReadVersions(BUCKET, both.toList())).orElseThrow())
        .map(found -> found.hit().isPresent())
        .containsExactly(true, false);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 9})
  void lifecycle_sees_each_version_once_across_partitions_of_which_one_is_empty(int limit) {
    var keys = List.of("a", "b", "x", "y", "z");
    keys.forEach(root::put);
    var second = root.split(BUCKET, "c");
    var partitions = List.of(root, second, second.split(BUCKET, "x"));

    var found = new ArrayList<String>();
    Optional<LifecycleCandidatePage.Position> after = Optional.empty();
    do {
      var query = new Query.ListLifecycleCandidates(BUCKET, "", after, limit);
      var page =
          partitions.stream().flatMap(each -> ask(each, query).stream()).findFirst().orElseThrow();
      page.versions().forEach(version -> found.add(version.key().value()));
      after = page.resumeAfter();
    } while (after.isPresent() && found.size() <= keys.size());

    assertThat(found).isEqualTo(keys);
  }

  @Test
  void a_listing_that_ends_where_the_next_partition_begins_is_complete() {
    root.put("l");
    var _ = root.split(BUCKET, "m");

    assertThat(ask(root, new Query.ListObjects(BUCKET, "l", "", "", 9)).orElseThrow().truncated())
        .isFalse();
  }

  @Test
  void versions_of_the_other_partition_are_not_counted_by_their_headers() {
    List.of("a", "y", "z").forEach(root::put);
    var next = root.split(BUCKET, "m");
    var measure = new Query.MeasureHeader(BUCKET, "name", Optional.empty(), 2);

    assertThat(
            new OwnRows(root.rows, root.bounds()).evaluateShare(measure).orElseThrow().resumeFrom())
        .isEmpty();
    assertThat(new OwnRows(next.rows, next.bounds()).evaluateShare(new Query.CountObjects(BUCKET)))
        .contains(new Query.Count(0, 0));
  }
}
