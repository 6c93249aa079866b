package ninebark.gateway.http.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LimitedBodyTest {
  private static final int MAX_BYTES = 1 << 20;

  private record Head(int statusCode, HttpHeaders headers, HttpClient.Version version)
      implements HttpResponse.ResponseInfo {}

  @ParameterizedTest
  @ValueSource(ints = {16_383, 16_384, 16_385})
  void a_long_error_is_cut_wherever_its_pieces_end(int pieceBytes) throws Exception {
    var handler = HttpResponse.BodyHandlers.ofByteArray();
    try (var body = new LimitedBody<>(handler, new Semaphore(MAX_BYTES), MAX_BYTES)) {
      var noHeaders = HttpHeaders.of(Map.of(), (_, _) -> true);
      var subscriber = body.apply(new Head(500, noHeaders, HttpClient.Version.HTTP_1_1));

      for (int count = 0; count < 8; count++) {
        subscriber.onNext(List.of(ByteBuffer.allocate(pieceBytes)));
      }

      assertThat(body.await(URI.create("http://host"), System.nanoTime())).hasSize(64 << 10);
    }
  }
}
