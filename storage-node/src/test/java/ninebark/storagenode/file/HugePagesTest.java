package ninebark.storagenode.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.junit.jupiter.api.Test;

class HugePagesTest {
  @Test
  void the_memory_behind_a_buffer_of_any_length_stays_as_it_is() {
    int length = (2 << 20) + 100;
    try (var outer = Arena.ofConfined()) {
      var all = outer.allocate(3 << 20, 2 << 20).fill((byte) 1);
      var first =
          new Arena() {
            @Override
            public MemorySegment allocate(long bytes, long alignment) {
              return all.asSlice(0, bytes);
            }

            @Override
            public MemorySegment.Scope scope() {
              return outer.scope();
            }

            @Override
            public void close() {}
          };

      HugePages.allocate(first, length);

      assertThat(all.get(ValueLayout.JAVA_BYTE, length)).isOne();
    }
  }
}
