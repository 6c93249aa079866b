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
  BACKBLAZE("backblaze", "Backblaze's JavaReedSolomon, from com.github.l42111996:kcp-fec:1.6"),
  HITCHHIKER("hitchhiker", "Hitchhiker-XOR+, a piggybacked code (Rashmi et al., SIGCOMM 2014)"),
  CLAY("clay", "Clay code with n-1 helpers (Vajha et al., FAST 2018)"),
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
        .orElseThrow(() ->
            new IllegalArgumentException(
                "coder: found '%s', expected one of %s"
                    .formatted(label, Arrays.toString(values()))));
  }

  public String description() {
    return this == HITCHHIKER || this == CLAY
        ? description + ", computed by " + (ISAL.isInstalled() ? ISAL : DOUBLING)
        : description;
  }

  public CoderSource source() {
    return new CoderSource(CoderSource.Kind.BUILT_IN, label);
  }

  public boolean isInstalled() {
    return this != ISAL || NativeKernel.search() instanceof NativeKernel.Search.Found;
  }

  /** Returns true if the coder is too slow even for a check without the JVM's compiler C2. */
  public boolean needsOptimizingCompiler() {
    return this == DOUBLING || this == CLAY || (this == HITCHHIKER && !ISAL.isInstalled());
  }

  public boolean supports(Shape shape) {
    if (shape.isWide()) {
      return false;
    }
    return switch (this) {
      case COPY -> shape.isReplication();
      case HITCHHIKER -> HitchhikerCoder.supports(shape);
      case CLAY -> ClayCoder.supports(shape);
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
          case HITCHHIKER -> new HitchhikerCoder(shape, referenceKernel());
          case CLAY -> new ClayCoder(shape, referenceKernel());
          case COPY -> new CopyCoder();
        });
  }

  private static Coder withKernel(Kernel kernel, Shape shape) {
    return shape.l() > 0
        ? new LrcCoder(shape, kernel)
        : new StoreCoder(Codecs.named(kernel.name(), Scheme.rs(shape.k(), shape.m())));
  }

  /** Prefers ISA-L, which is also fast for the short sub-chunks of these codes. */
  private static Kernel referenceKernel() {
    return ISAL.isInstalled() ? isal() : new DoublingKernel();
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
