package ninebark.gateway.remote.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import ninebark.gateway.client.ListedVersion;
import org.junit.jupiter.api.Test;

class KeyComparisonTest {
  private static ListedVersion version(String id, long second) {
    return new ListedVersion(
        "key", id, false, "etag", 1, Instant.ofEpochSecond(second), "STANDARD");
  }

  @Test
  void missing_versions_are_copied_from_the_oldest_to_the_newest() {
    var first = version("1", 1);
    var second = version("2", 2);
    var third = version("3", 3);
    var result = KeyComparison.of(List.of(third, second, first), List.of(first));
    assertThat(result.missing()).containsExactly(second, third);
    assertThat(result.isEqual()).isFalse();
    assertThat(KeyComparison.of(List.of(second, first), List.of(second, first)).isEqual()).isTrue();
  }

  @Test
  void a_version_is_refused_if_the_new_store_has_a_newer_one() {
    var old = version("1", 1);
    var written = version("2", 2);
    var result = KeyComparison.of(List.of(old), List.of(written));
    assertThat(result.refused()).containsExactly(old);
    assertThat(result.extra()).containsExactly(written);
  }

  @Test
  void an_object_without_versions_is_copied_again_if_it_was_replaced_later() {
    var before = version(ListedVersion.NO_ID, 1);
    var after = version(ListedVersion.NO_ID, 2);
    assertThat(KeyComparison.of(List.of(after), List.of(before)).missing()).containsExactly(after);
    assertThat(KeyComparison.of(List.of(before), List.of(after)).refused()).containsExactly(before);
  }

  @Test
  void times_are_equal_if_one_store_lists_whole_seconds() {
    var exact =
        new ListedVersion(
            "key", "1", false, "etag", 1, Instant.parse("2025-01-02T03:04:05.678Z"), "STANDARD");
    var rounded = version("1", exact.lastModified().getEpochSecond());
    assertThat(KeyComparison.of(List.of(exact), List.of(rounded)).isEqual()).isTrue();
  }

  @Test
  void a_version_with_the_same_id_and_other_content_is_reported() {
    var old = version("1", 1);
    assertThat(KeyComparison.of(List.of(old), List.of(version("1", 2))).changed())
        .containsExactly(old);
  }
}
