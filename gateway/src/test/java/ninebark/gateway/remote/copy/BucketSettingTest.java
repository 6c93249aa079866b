package ninebark.gateway.remote.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class BucketSettingTest {
  private static String rule(String id) {
    return "<Rule><ID>" + id + "</ID><Status>Enabled</Status></Rule>";
  }

  private static String meaning(String rules) throws IOException {
    return BucketSetting.REPLICATION.meaning(
        "<ReplicationConfiguration><Role></Role>" + rules + "</ReplicationConfiguration>");
  }

  @Test
  void two_sites_do_not_differ_because_one_copies_to_the_other() throws IOException {
    assertThat(meaning(rule("ninebark-replicate"))).isEmpty();
    assertThat(meaning(rule("ninebark-replicate") + rule("mine")))
        .isEqualTo(meaning(rule("mine")))
        .contains("ID=mine");
  }
}
