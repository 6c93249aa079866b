package ninebark.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.RacingIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReportsTest {
  private final MemoryIndex index = new MemoryIndex();
  private final RacingIndex racing = new RacingIndex(index);

  private static void increment(Reports reports) throws IOException {
    reports.put("count", "" + (Integer.parseInt(reports.get("count").orElse("0")) + 1));
  }

  private static List<String> rows(Index index) throws IOException {
    return index.query(new Query.ListReports("")).stream()
        .map(report -> report.name() + "=" + report.text())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"a/1,new,2", "a/1,'',2", "a/2,new,2", "absent,new,2", "a/1,old,1", "b,new,1"})
  void an_update_runs_again_if_what_it_has_read_changes_just_before_its_command(
      String name, String text, int expectedAttempts) throws IOException {
    Reports.update(index, reports -> reports.put("a/1", "old"));
    racing.beforeNextCommand(() -> Reports.update(index, reports -> reports.put(name, text)));
    var attempts = new AtomicInteger();

    Reports.update(
        racing,
        reports ->
            reports.put(
                "seen/" + attempts.incrementAndGet(),
                reports.list("a/") + " " + reports.get("absent")));

    assertThat(index.query(new Query.ListReports("seen/")))
        .extracting(Report::name)
        .containsExactly("seen/" + expectedAttempts);
  }

  @Test
  void an_update_sees_its_own_writes_and_a_failed_one_writes_nothing() throws IOException {
    Reports.update(index, reports -> reports.put("counter", "7"));
    assertThatIOException()
        .isThrownBy(() ->
            Reports.update(
                index,
                reports -> {
                  increment(reports);
                  increment(reports);
                  reports.deleteAll("counte");
                  assertThat(reports.list("c")).containsExactly(new Report("count", "2"));
                  throw new IOException("refused");
                }));
    assertThat(rows(index)).containsExactly("counter=7");
  }

  @Test
  void a_command_that_arrives_after_its_sender_gave_up_undoes_nothing() throws IOException {
    racing.beforeNextCommand(() -> {
      throw new IOException("timed out");
    });
    assertThatIOException().isThrownBy(() -> Reports.update(racing, ReportsTest::increment));
    Reports.update(index, ReportsTest::increment);
    Reports.update(index, ReportsTest::increment);

    assertThat(racing.commands()).hasSize(1);
    index.submit(racing.commands().getFirst());

    assertThat(rows(index)).containsExactly("count=2");
  }

  @Test
  void an_update_that_always_loses_ends_with_an_error() {
    assertThatIOException()
        .isThrownBy(() ->
            Reports.update(
                index,
                reports -> {
                  increment(reports);
                  Reports.update(index, ReportsTest::increment);
                }))
        .withMessageContaining("[count]");
  }

  @Test
  void the_release_of_a_hold_leaves_a_hold_that_is_placed_meanwhile() throws IOException {
    var hold = new RestoreHold(index);
    hold.place(RestoreHold.Scope.BUCKETS);
    racing.beforeNextCommand(() -> hold.placeForLostWrites("replica"));

    assertThatIOException().isThrownBy(new RestoreHold(racing)::release);
    assertThat(hold.state().lostWrites()).containsExactly("replica");
    hold.release();
    assertThat(hold.state().scope()).isEmpty();
  }

  @Test
  void the_release_of_a_hold_does_not_hide_a_bucket_that_is_held_meanwhile() throws IOException {
    var hold = new RestoreHold(index);
    var _ =
        index.submit(
            new Command.CreateBucket(
                new BucketName("late"), new AccountId("111122223333"), "here"));
    var bucket = index.findBucket("late").orElseThrow().id();
    hold.place(RestoreHold.Scope.BUCKETS);
    racing.beforeNextCommand(
        () -> hold.hold(bucket, new HeldBucket(Instant.EPOCH, Optional.empty())));

    assertThatIOException().isThrownBy(new RestoreHold(racing)::release);
    assertThat(hold.buckets()).hasSize(1);
    hold.release();
    assertThat(index.findBucket("late").orElseThrow().isHeld()).isFalse();
  }

  @Test
  void the_digest_is_the_same_in_every_release() {
    assertThat(Report.digest(List.of(new Report("a", "bc"), new Report("d", "é"))))
        .isEqualTo("da7c15a015bd32498db7eb5bb2947f699334fbe979c67faca87b1ba2ba5188f1");
  }
}
