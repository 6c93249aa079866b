package ninebark.deploy.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  @Test
  void a_port_is_returned_once_although_its_process_starts_later() throws IOException {
    assertThat(FreePorts.find(500)).doesNotContainAnyElementsOf(FreePorts.find(500));
  }
}
