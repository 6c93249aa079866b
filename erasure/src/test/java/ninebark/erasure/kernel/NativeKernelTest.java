package ninebark.erasure.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThatCode;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.util.Optional;
import java.util.Set;
import ninebark.erasure.Codecs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class NativeKernelTest {
  @Test
  void a_library_with_all_functions_is_accepted() {
    assertThat(
            NativeKernel.search(
                libraryWith("ec_init_tables", "ec_encode_data", "ec_encode_data_update")))
        .isInstanceOf(NativeKernel.Search.Found.class);
  }

  @Test
  void another_library_or_none_is_refused() {
    assertThat(NativeKernel.search(libraryWith("main")))
        .isInstanceOf(NativeKernel.Search.Refused.class);
    assertThat(NativeKernel.search("libnobody-has-this.so"))
        .isInstanceOf(NativeKernel.Search.Refused.class);
  }

  @Test
  @SuppressWarnings("restricted")
  void an_installed_isal_is_used_by_all_tests_of_codecs() {
    assumeThatCode(() -> SymbolLookup.libraryLookup("libisal.so.2", Arena.global()))
        .doesNotThrowAnyException();
    assertThat(Codecs.names()).contains("native");
  }

  /** Returns symbols with an address that is never called. */
  private static SymbolLookup libraryWith(String... names) {
    var known = Set.of(names);
    return name ->
        known.contains(name) ? Optional.of(MemorySegment.ofAddress(4096)) : Optional.empty();
  }
}
