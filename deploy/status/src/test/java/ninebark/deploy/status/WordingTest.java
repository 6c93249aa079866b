package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import ninebark.storagenode.text.Phrase;
import org.junit.jupiter.api.Test;

class WordingTest {
  private static final List<String> SEPARATORS =
      List.of(": ", "; 7 may fail ", " (", " because ", " ");

  /** Returns values whose texts, but not whose keys, contain some words. */
  private static List<Object> values(Wording wording, String words) {
    var values = new ArrayList<Object>();
    for (int at = 0; at < wording.examples().size(); at++) {
      if (at >= wording.roles().size()) {
        values.add("step");
      } else {
        values.add(
            switch (wording.roles().get(at)) {
              case SUBJECT -> Phrase.of("key" + at, words).withDetail(" diary.txt");
              case PUBLIC -> words;
              case PRIVATE -> "diary.txt";
            });
      }
    }
    return values;
  }

  private static Finding.ForAlerts alert(Wording wording, List<Object> values) {
    return wording.finding(Finding.Level.WARNING, "KIND", values).alert();
  }

  @Test
  void rewording_any_finding_changes_no_identity_and_reveals_nothing() {
    for (var kind : FindingText.values()) {
      var wording = kind.wording();
      var original = alert(wording, values(wording, "words"));
      assertThat(original.toString()).as(kind.name()).doesNotContain("diary");
      for (var separator : SEPARATORS) {
        var what = "12 other words" + (separator + "{}").repeat(wording.roles().size());
        var other = new Wording(what, wording.remedy(), wording.roles());
        var reworded = alert(other, values(other, "3 new" + separator + "words"));
        assertThat(reworded.identity()).as(kind.name()).isEqualTo(original.identity());
        assertThat(reworded.toString()).as(kind.name()).doesNotContain("diary");
      }
    }
  }

  @Test
  void each_value_has_a_role_and_each_subject_changes_the_identity() {
    for (var kind : FindingText.values()) {
      var wording = kind.wording();
      assertThat(wording.roles())
          .as(kind.name())
          .hasSameSizeAs(new Wording(wording.what(), "", List.of()).examples());
      var original = alert(wording, values(wording, "words")).identity();
      for (int at : IntStream.range(0, wording.roles().size()).toArray()) {
        var changed = values(wording, "words");
        changed.set(at, "another");
        assertThat(alert(wording, changed).identity().equals(original))
            .as(kind.name())
            .isEqualTo(wording.roles().get(at) != Wording.Role.SUBJECT);
      }
    }
  }
}
