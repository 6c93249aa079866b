package ninebark.deploy.setup.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HostPortTest {
  @Test
  void an_address_keeps_ipv6_in_brackets() {
    var address = HostPort.parse("[::1]:9000").orElseThrow();
    assertThat(address.getHostString()).isEqualTo("::1");
    assertThat(HostPort.format(address)).isEqualTo("[::1]:9000");
    assertThat(HostPort.parse("localhost:0")).isPresent();
    assertThat(HostPort.parse("localhost")).isEmpty();
    assertThat(HostPort.parse("::1:9000")).isEmpty();
    assertThat(HostPort.parse("localhost:65536")).isEmpty();
  }
}
