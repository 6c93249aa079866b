package ninebark.gateway.access.identities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import ninebark.gateway.TestStore;
import ninebark.metadata.AccountId;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.RootKeys;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class IdentityTransferTest {
  private final MemoryIndex index = new MemoryIndex(InstantSource.system());
  private final SecretBox secrets = new SecretBox(new byte[RootKeys.KEY_BYTES]);

  private IdentityTransfer start() throws IOException {
    return new IdentityTransfer(
        Identities.open(TestStore.accounts(), index, secrets, (_, _) -> {}, Instant::now), secrets);
  }

  /** The owner of the index's snapshots, and the owner of the store. */
  static List<String> reservedIds() {
    return List.of("ninebark", TestStore.ROOT.value());
  }

  @ParameterizedTest
  @MethodSource("reservedIds")
  void an_account_that_no_gateway_could_load_is_refused_before_it_is_stored(String id)
      throws IOException {
    var transfer = start();
    var before = transfer.export();
    var member = new IamResource.Member();
    member.canonicalId = id;
    member.name = new AccountId(id).number();
    member.id = member.name;
    var row = IamResourceFormat.rowName(member.name, IamResource.Kind.MEMBER, member.name);

    assertThatThrownBy(() -> transfer.add(Map.of(row, IamResourceFormat.encode(member))))
        .isInstanceOf(IamException.class);

    assertThat(start().export()).isEqualTo(before);
  }
}
