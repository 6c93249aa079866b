package ninebark.storagenode.failure;

import static ninebark.storagenode.failure.Failures.describe;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class FailuresTest {
  private static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException() {
      super("403 AccessDenied");
    }
  }

  @Test
  void a_message_stays_as_it_is() {
    var message = "s3.example.com, bucket a.b.c: NotFoundException for logs/a.b.Error";

    assertThat(describe(new IOException(message, new ConnectException()))).isEqualTo(message);
  }

  @Test
  void wrappers_are_described_by_their_causes() {
    var wrapped = new ExecutionException(new UncheckedIOException(new RefusedException()));

    assertThat(describe(wrapped)).isEqualTo("403 AccessDenied");
    assertThat(describe(new IOException(new TimeoutException()))).isEqualTo("timed out");
  }

  @Test
  void classes_that_a_message_quotes_are_left_out() {
    assertThat(describe(new IOException("site b: " + new RefusedException())))
        .isEqualTo("site b: 403 AccessDenied");
  }

  @Test
  void failures_without_a_useful_message_get_one() {
    assertThat(describe(new ConnectException())).isEqualTo("connection refused");
    assertThat(describe(new NoSuchFileException("/a"))).isEqualTo("/a: found no such file");
    assertThat(describe(new NullPointerException("Cannot invoke \"String.length()\"")))
        .isEqualTo("internal error");
    assertThat(describe(new IOException())).isEqualTo("no reason is known");
  }
}
