package ninebark.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.s3.backend.ContentReader;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;

class RequestBudgetTest {
  private final CpuShares shares = new CpuShares(2);

  @Test
  void a_copy_reads_no_further_piece_of_its_source_when_its_client_has_left() {
    var hasLeft = new AtomicBoolean();
    var readCount = new AtomicInteger();
    var reader =
        new StripeReader() {
          @Override
          public Optional<Piece> next() {
            readCount.incrementAndGet();
            return Optional.empty();
          }

          @Override
          public void close() {}
        };

    try (var source = new ContentReader.Source(reader)) {
      new RequestBudget(Optional.of(shares), hasLeft::get)
          .run(() -> {
            assertThatCode(source::next).doesNotThrowAnyException();
            hasLeft.set(true);
            assertThatThrownBy(source::next).isInstanceOf(S3Exception.class);
          });
    }

    assertThat(readCount).hasValue(1);
  }

  @Test
  void an_ordinary_request_takes_no_turn() {
    var turns = new AtomicInteger();
    var budget = new RequestBudget(Optional.of(shares), () -> turns.incrementAndGet() < 0);

    budget.spendOnParsing(8 << 10);

    assertThat(turns).hasValue(0);
  }

  @Test
  void an_account_with_many_requests_gets_the_turns_of_one_and_its_work_ends_when_it_leaves()
      throws InterruptedException {
    var hasLeft = new AtomicBoolean();
    var greedyTurns = new AtomicInteger();
    var refused = new AtomicInteger();
    var greedy = new ArrayList<Thread>();
    for (int i = 0; i < 200; i++) {
      var budget =
          new RequestBudget(
              Optional.of(shares), () -> greedyTurns.incrementAndGet() > 0 && hasLeft.get());
      budget.chargeTo(new ClientId("greedy", "user-" + i));
      greedy.add(
          Thread.startVirtualThread(() -> {
            try {
              budget.spend(Long.MAX_VALUE);
            } catch (S3Exception _) {
              refused.incrementAndGet();
            }
          }));
    }
    Waiting.await(() -> greedyTurns.get() > 400);
    var gaps = new ArrayList<Integer>();
    var honest = new RequestBudget(Optional.of(shares), () -> !gaps.add(greedyTurns.getAndSet(0)));
    honest.chargeTo(new ClientId("honest", ""));

    honest.spendOnParsing(1 << 20);
    hasLeft.set(true);
    for (var thread : greedy) {
      thread.join();
    }

    assertThat(gaps.stream().sorted().toList().get(gaps.size() / 2))
        .as("turns of others between two own ones")
        .isLessThan(10);
    assertThat(refused).hasValue(200);
  }
}
