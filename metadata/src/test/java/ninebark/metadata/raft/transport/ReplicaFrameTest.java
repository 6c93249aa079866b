package ninebark.metadata.raft.transport;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicaFrameTest {
  @Test
  void a_frame_that_is_too_short_or_of_an_unknown_type_is_refused() {
    for (var frame : List.of(new byte[8], new byte[] {0, 0, 0, 0, 0, 0, 0, 1, 9})) {
      assertThatThrownBy(() -> ReplicaFrame.MARSHALLER.parse(new ByteArrayInputStream(frame)))
          .hasMessageContaining("frame of the index");
    }
  }
}
