package ninebark.erasure.kernel;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import ninebark.erasure.gf.Matrix;

/**
 * Intel's ISA-L, called through the Foreign Function and Memory API, if the system has it. On some
 * CPUs it is the fastest coder.
 */
public final class NativeKernel implements Kernel {
  private static final int PIECE_BYTES = 1 << 20;

  private final MethodHandle initTables;
  private final MethodHandle encodeData;
  private final MethodHandle updateData;

  /** The result of searching for the library. */
  public sealed interface Search {
    record Found(NativeKernel kernel) implements Search {}

    record Refused(String reason) implements Search {}
  }

  // Restricted because a wrong signature would crash the JVM: these match erasure_code.h.
  @SuppressWarnings("restricted")
  private NativeKernel(
      MemorySegment initTables, MemorySegment encodeData, MemorySegment updateData) {
    var linker = Linker.nativeLinker();
    var pointer = ValueLayout.ADDRESS;
    var integer = ValueLayout.JAVA_INT;
    this.initTables =
        linker.downcallHandle(
            initTables, FunctionDescriptor.ofVoid(integer, integer, pointer, pointer));
    this.encodeData =
        linker.downcallHandle(
            encodeData,
            FunctionDescriptor.ofVoid(integer, integer, integer, pointer, pointer, pointer));
    this.updateData =
        linker.downcallHandle(
            updateData,
            FunctionDescriptor.ofVoid(
                integer, integer, integer, integer, pointer, pointer, pointer));
  }

  /** Searches for the library under its usual system name. */
  public static Search search() {
    return search("libisal.so.2");
  }

  /** Searches for the library under a name or path. */
  @SuppressWarnings("restricted") // loads native code, see the class comment
  public static Search search(String library) {
    try {
      return search(SymbolLookup.libraryLookup(library, Arena.global()));
    } catch (IllegalArgumentException | IllegalCallerException | UnsupportedOperationException e) {
      return new Search.Refused(library + " not found: " + e.getMessage());
    }
  }

  static Search search(SymbolLookup symbols) {
    var initTables = symbols.find("ec_init_tables");
    var encodeData = symbols.find("ec_encode_data");
    var updateData = symbols.find("ec_encode_data_update");
    if (initTables.isEmpty() || encodeData.isEmpty() || updateData.isEmpty()) {
      return new Search.Refused(
          "not ISA-L: ec_init_tables, ec_encode_data or ec_encode_data_update is missing");
    }
    return new Search.Found(new NativeKernel(initTables.get(), encodeData.get(), updateData.get()));
  }

  @Override
  public String name() {
    return "native";
  }

  @Override
  public Transform prepare(Matrix coefficients) {
    return new Tables(coefficients);
  }

  private final class Tables extends AddressTransform {
    private final int k;
    private final int rowCount;
    private final MemorySegment tables;

    Tables(Matrix coefficients) {
      super(coefficients, 1, PIECE_BYTES);
      this.k = coefficients.columnCount();
      this.rowCount = coefficients.rowCount();
      this.tables = Arena.ofAuto().allocate(Math.max(1, 32L * k * rowCount), 64);
      try (var arena = Arena.ofConfined()) {
        var matrix = arena.allocate(Math.max(1, (long) k * rowCount));
        for (int row = 0; row < rowCount; row++) {
          for (int column = 0; column < k; column++) {
            matrix.set(
                ValueLayout.JAVA_BYTE,
                (long) row * k + column,
                (byte) coefficients.at(row, column));
          }
        }
        initTables.invokeExact(k, rowCount, matrix, tables);
      } catch (Throwable e) {
        throw foreignFailure(e);
      }
    }

    @Override
    void run(Workspace work, long from, long to) {
      var pointers = work.foreign;
      for (int i = 0; i < k; i++) {
        pointers.setAtIndex(ValueLayout.JAVA_LONG, i, work.in[i] + from);
      }
      for (int i = 0; i < rowCount; i++) {
        pointers.setAtIndex(ValueLayout.JAVA_LONG, 256L + i, work.out[i] + from);
      }
      try {
        encodeData.invokeExact((int) (to - from), k, rowCount, tables, pointers, work.outPointers);
      } catch (Throwable e) {
        throw foreignFailure(e);
      } finally {
        Reference.reachabilityFence(work);
      }
    }

    @Override
    public void add(int column, MemorySegment input, MemorySegment[] outputs, long length) {
      boolean fits = input.isNative() && length <= Integer.MAX_VALUE;
      for (var output : outputs) {
        fits &= output.isNative();
      }
      if (!fits) {
        super.add(column, input, outputs, length);
        return;
      }
      var work = POOL.acquire();
      for (int i = 0; i < rowCount; i++) {
        work.foreign.setAtIndex(ValueLayout.JAVA_LONG, i, outputs[i].address());
      }
      try {
        updateData.invokeExact((int) length, k, rowCount, column, tables, input, work.foreign);
      } catch (Throwable e) {
        throw foreignFailure(e);
      } finally {
        Reference.reachabilityFence(outputs);
      }
      POOL.release(work);
    }

    @Override
    AddressTransform withMatrix(Matrix other) {
      return new Tables(other);
    }
  }

  /** Converts what a native call threw: C code throws nothing, so it comes from the JVM. */
  private static Error foreignFailure(Throwable thrown) {
    return thrown instanceof Error error ? error : new AssertionError(thrown);
  }
}
