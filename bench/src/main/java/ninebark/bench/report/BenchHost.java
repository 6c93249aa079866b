package ninebark.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The properties of the machine that matter for a result, without its host name. */
public record BenchHost(String cpu, int cores, long memoryBytes, String os, String java) {
  public static BenchHost current() {
    return new BenchHost(
        field(Path.of("/proc/cpuinfo"), "model name", System.getProperty("os.arch")),
        Runtime.getRuntime().availableProcessors(),
        memory(),
        System.getProperty("os.name") + " " + System.getProperty("os.version"),
        System.getProperty("java.vm.name") + " " + Runtime.version());
  }

  /** Returns those instruction sets of the CPU that decide the speed of erasure coders. */
  public static List<String> vectorInstructions() {
    var cpu = Path.of("/proc/cpuinfo");
    var flags = List.of(field(cpu, "flags", field(cpu, "Features", "")).split(" ", -1));
    return Stream.of("ssse3", "avx2", "avx512bw", "gfni", "asimd", "sve")
        .filter(flags::contains)
        .toList();
  }

  /** Returns the size of the CPU's third-level cache, or 0 if it is unknown. */
  public static long lastCacheBytes() {
    try {
      var size = Files.readString(Path.of("/sys/devices/system/cpu/cpu0/cache/index3/size"));
      return Long.parseLong(size.strip().replace("K", "")) * 1024;
    } catch (IOException | NumberFormatException unknown) {
      return 0;
    }
  }

  private static long memory() {
    var kib = field(Path.of("/proc/meminfo"), "MemTotal", "0 kB").replaceAll("[^0-9]", "");
    return kib.isEmpty() ? 0 : Long.parseLong(kib) * 1024;
  }

  private static String field(Path file, String name, String otherwise) {
    try {
      for (var line : Files.readAllLines(file)) {
        if (line.startsWith(name) && line.indexOf(':') > 0) {
          return line.substring(line.indexOf(':') + 1).strip();
        }
      }
    } catch (IOException notLinux) {
      return otherwise;
    }
    return otherwise;
  }
}
