package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.gateway.http.error.S3Exception;
import ninebark.storagenode.ClientId;
import org.junit.jupiter.api.Test;

class DownloadQueueTest {
  private static final ClientId ANN = new ClientId("account", "ann");
  private static final ClientId BOB = new ClientId("account", "bob");

  private final AtomicBoolean isCongested = new AtomicBoolean(true);
  private final DownloadQueue queue = new DownloadQueue(isCongested::get);

  private void assertAdmitted(ClientId client) {
    assertThatCode(() -> queue.enter(client, () -> false).leave()).doesNotThrowAnyException();
  }

  @Test
  void only_a_user_who_has_abandoned_a_download_from_overloaded_drives_is_refused_until_it_ends() {
    var hasLeft = new AtomicBoolean();
    var first = queue.enter(ANN, hasLeft::get);
    assertAdmitted(ANN);

    hasLeft.set(true);
    assertThatThrownBy(() -> queue.enter(ANN, () -> false)).isInstanceOf(S3Exception.class);
    assertAdmitted(BOB);
    isCongested.set(false);
    assertAdmitted(ANN);

    isCongested.set(true);
    first.leave();
    assertAdmitted(ANN);
  }
}
