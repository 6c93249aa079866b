package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import ninebark.metadata.Command;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class UploadPackMemoryTest {
  @Test
  void uploads_fill_no_packs_while_release_0_1_0_can_return() {
    var index = MemoryIndex.atLevel(1);
    var memory = new UploadPackMemory(index, 1 << 30);
    assertThat(memory.getAsLong()).isZero();

    var _ = index.submit(new Command.RaiseFeatureLevel(2));

    assertThat(memory.getAsLong()).isEqualTo(1 << 30);
  }
}
