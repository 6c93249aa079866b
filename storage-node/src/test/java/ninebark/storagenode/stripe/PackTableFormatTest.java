package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import org.junit.jupiter.api.Test;

class PackTableFormatTest {
  private static final StripeId PACK = new StripeId(9, 9);
  private static final List<PackTableFormat.Entry> ENTRIES =
      List.of(
          new PackTableFormat.Entry(
              new StripeId(1, 2),
              4,
              3,
              new StripeOwner(5, "k", 6, 7, RecoveryRecord.of(new byte[] {8}))));
  private static final String GOLDEN =
      "4e42706b010000003a01010402000000000000000100000000000000020000000400000003"
          + "050000000000000005016b0000000000000006000000000000000701010862cd50fc";

  @Test
  void a_table_has_the_golden_bytes() throws IOException {
    assertThat(HexFormat.of().formatHex(PackTableFormat.encode(ENTRIES))).isEqualTo(GOLDEN);
    assertThat(PackTableFormat.decode(HexFormat.of().parseHex(GOLDEN + "0000"), PACK))
        .isEqualTo(ENTRIES);
  }

  @Test
  void any_changed_bit_and_any_truncation_is_noticed() {
    var table = PackTableFormat.encode(ENTRIES);
    for (int bit = 0; bit < table.length * 8; bit++) {
      var damaged = table.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      var truncated = Arrays.copyOf(table, bit / 8);
      assertThatThrownBy(() -> PackTableFormat.decode(damaged, PACK))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> PackTableFormat.decode(truncated, PACK))
          .isInstanceOf(IOException.class);
    }
  }
}
