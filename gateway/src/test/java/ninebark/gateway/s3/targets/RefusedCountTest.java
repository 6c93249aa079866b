package ninebark.gateway.s3.targets;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RefusedCountTest {
  private final RefusedCount count = new RefusedCount();

  @Test
  void the_saved_number_is_added_once_to_what_changed_before_it_was_read() {
    count.decrement();

    count.resume(5);
    count.resume(5);

    assertThat(count.sum()).isEqualTo(4);
  }

  @Test
  void the_result_of_a_resync_replaces_the_saved_number() {
    count.set(2);

    count.resume(5);

    assertThat(count.sum()).isEqualTo(2);
  }

  @Test
  void a_process_that_leads_again_goes_on_from_the_number_of_the_other_leader() {
    count.set(2);
    count.forget();

    count.resume(5);

    assertThat(count.sum()).isEqualTo(5);
  }
}
