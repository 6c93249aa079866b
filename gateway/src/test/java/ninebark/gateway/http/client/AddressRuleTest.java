package ninebark.gateway.http.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressRuleTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "127.1",
        "2130706433",
        "0.0.0.0",
        "10.1.2.3",
        "172.31.0.1",
        "192.168.0.1",
        "100.64.0.1",
        "169.254.1.1",
        "[::1]",
        "[::]",
        "[::ffff:127.0.0.1]",
        "[fd12::1]",
        "[fe80::1]",
        "[64:ff9b::a00:1]",
        "[2002:7f00:1::]"
      })
  void only_the_owner_of_the_store_reaches_local_and_private_addresses(String host)
      throws IOException {
    assertThat(AddressRule.DECLARED.resolve(host)).isEqualTo(InetAddress.getByName(host));
    assertThatThrownBy(() -> AddressRule.PUBLIC.resolve(host)).hasMessageContaining("private");
  }

  @ParameterizedTest
  @ValueSource(strings = {"169.254.169.254", "2852039166", "[::ffff:a9fe:a9fe]", "[fd00:ec2::254]"})
  void no_rule_allows_the_metadata_service_of_a_cloud(String host) {
    for (var rule : AddressRule.values()) {
      assertThatThrownBy(() -> rule.resolve(host)).hasMessageContaining("metadata service");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"8.8.8.8", "172.32.0.1", "[2a00:1450::1]", "[64:ff9b::808:808]"})
  void other_accounts_reach_public_addresses(String host) throws IOException {
    assertThat(AddressRule.PUBLIC.resolve(host)).isEqualTo(InetAddress.getByName(host));
  }
}
