package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import ninebark.metadata.AnnotationInfo;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AnnotationsTest {
  private static final String KEY = "key";
  private static final Content EMPTY = new Content.Inline(new byte[0]);

  private final OneBucket bucket = new OneBucket(Versioning.OFF);

  @BeforeEach
  void putObject() {
    bucket.put(KEY, EMPTY);
  }

  @Test
  void a_page_has_the_next_names_with_its_prefix_in_the_order_of_their_bytes() {
    // The last two names have the opposite order in UTF-16.
    var names = List.of("a", "a/1", "a/2", "b", "\uffee", "\ud83d\ude00");
    names.forEach(name -> bucket.annotate(KEY, name, EMPTY));
    var bounds = Stream.concat(Stream.of("", "a/"), names.stream()).toList();
    for (var prefix : bounds) {
      for (var after : bounds) {
        var rest =
            names.stream()
                .filter(
                    name -> name.startsWith(prefix) && IndexModel.BY_UTF8.compare(name, after) > 0)
                .toList();
        for (int limit = 0; limit <= 2; limit++) {
          var list =
              new Query.ListAnnotations(
                  ID, new ObjectKey(KEY), VersionSelector.CURRENT, prefix, after, limit);
          var page = bucket.query(list).hit().orElseThrow();
          assertThat(page.annotations().stream().map(AnnotationInfo::name).toList())
              .as("%s", list)
              .isEqualTo(rest.stream().limit(limit).toList());
          assertThat(page.truncated()).as("%s", list).isEqualTo(limit > 0 && rest.size() > limit);
        }
      }
    }
  }

  @Test
  void a_version_with_the_most_annotations_can_replace_one_but_gets_no_further_one() {
    for (int number = 0; number < AnnotationInfo.MAX_PER_VERSION; number++) {
      bucket.annotate(KEY, "note-" + number, EMPTY);
    }

    assertThat(bucket.annotate(KEY, "further", EMPTY))
        .isEqualTo(new Reply.ChangeVersion.TooManyAnnotations(AnnotationInfo.MAX_PER_VERSION));
    assertThat(bucket.annotate(KEY, "note-0", EMPTY))
        .isEqualTo(new Reply.ChangeVersion.Changed(VersionId.NULL));
    assertThat(bucket.info(KEY).annotationCount()).isEqualTo(AnnotationInfo.MAX_PER_VERSION);
  }

  @Test
  void an_annotation_is_refused_if_its_stripe_may_have_been_erased() {
    var late = bucket.stripe(1);
    bucket.submit(new Command.RaiseGcWatermark(bucket.nowMillis + 1));

    assertThat(bucket.annotate(KEY, "note", late))
        .isEqualTo(new Reply.ChangeVersion.BelowGcWatermark());
  }
}
