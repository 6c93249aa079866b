package ninebark.bench.coder;

import java.util.Arrays;
import java.util.Optional;
import ninebark.erasure.Codecs;
import ninebark.erasure.Scheme;
import ninebark.erasure.kernel.DoublingKernel;
import ninebark.erasure.kernel.Kernel;
import ninebark.erasure.kernel.NativeKernel;
import ninebark.erasure.kernel.TableKernel;

/** The coders that come with the harness. */
public enum BuiltInCoder {
  TABLE("table", "Ninebark, plain Java with tables"),
  DOUBLING("doubling", "Ninebark, Java's Vector API"),
  ISAL("isa-l", "Intel ISA-L, this system's libisal.so.2, with Ninebark's matrices"),
  BACKBLAZE("backblaze", "Backblaze's JavaReedSolomon, from com.github.l42111996:kcp-fec:1.5"),
  COPY("copy", "replication by memory copies");

  private final String label;
  private final String description;

  BuiltInCoder(String label, String description) {
    this.label = label;
    this.description = description;
  }

  public static BuiltInCoder named(String label) {
    return Arrays.stream(values())
        .filter(coder -> coder.label.equals(label))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "coder: found '%s', expected one of %s"
                        .formatted(label, Arrays.toString(values()))));
  }

  public String description() {
    return description;
  }

  public CoderSource source() {
    return new CoderSource(CoderSource.Kind.BUILT_IN, label);
  }

  public boolean isInstalled() {
    return this != ISAL || NativeKernel.search() instanceof NativeKernel.Search.Found;
  }

  public boolean supports(Shape shape) {
    return switch (this) {
      case COPY -> shape.isReplication();
      case TABLE, BACKBLAZE -> shape.l() == 0 && !shape.isReplication();
      case DOUBLING, ISAL -> shape.l() == 0 ? !shape.isReplication() : LrcCoder.supports(shape);
    };
  }

  public Optional<Coder> create(Shape shape) {
    if (!supports(shape)) {
      return Optional.empty();
    }
    return Optional.of(
        switch (this) {
          case TABLE -> withKernel(new TableKernel(), shape);
          case DOUBLING -> withKernel(new DoublingKernel(), shape);
          case ISAL -> withKernel(isal(), shape);
          case BACKBLAZE -> new BackblazeCoder(shape);
          case COPY -> new CopyCoder();
        });
  }

  private static Coder withKernel(Kernel kernel, Shape shape) {
    return shape.l() > 0
        ? new LrcCoder(shape, kernel)
        : new StoreCoder(Codecs.named(kernel.name(), Scheme.rs(shape.k(), shape.m())));
  }

  private static Kernel isal() {
    return switch (NativeKernel.search()) {
      case NativeKernel.Search.Found(var kernel) -> kernel;
      case NativeKernel.Search.Refused(var reason) -> throw new CoderException(reason);
    };
  }

  @Override
  public String toString() {
    return label;
  }
}
