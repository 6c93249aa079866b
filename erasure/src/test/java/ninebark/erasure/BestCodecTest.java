package ninebark.erasure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Random;
import ninebark.erasure.jit.VectorApi;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class BestCodecTest {
  @Test
  void the_best_codec_is_correct_before_and_after_the_selection() throws InterruptedException {
    var scheme = Scheme.rs(6, 2);
    var codec = Codecs.best(scheme);
    var expected = Stripe.heap(scheme, 5000).fill(0, 6, new Random(1));
    Codecs.named("table", scheme).encode(expected.shards, 5000);
    var stripe = Stripe.heap(scheme, 5000).fill(0, 6, new Random(1));
    codec.encode(stripe.shards, 5000);
    assertThat(stripe.allBytes()).isDeepEqualTo(expected.allBytes());

    assertThat(Codecs.selectWithin(Duration.ofMinutes(5))).isTrue();
    codec.encode(stripe.shards, 5000);
    assertThat(stripe.allBytes()).isDeepEqualTo(expected.allBytes());
    assertThat(codec.verify(stripe.shards, 5000)).isTrue();
    assertThat(codec.name()).isIn(Codecs.names());
    assertThat(VectorApi.isAvailable()).as("the tests run with the vector module").isTrue();
  }

  @Test
  void the_start_up_line_names_coder_and_speed() {
    var speed = Codecs.measure(Codecs.named("table", Scheme.rs(6, 2)));
    assertThat(speed.toString()).matches("table, \\d+(\\.\\d)? GB/s");
  }
}
