package ninebark.bench.ceiling;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import ninebark.bench.report.BenchResult.Ceiling;

/** Quick measurement of all limits of this machine, printed beside the result of a load. */
public final class Ceilings {
  private static final Trials BRIEF = new Trials(3, Duration.ofMillis(500));
  private static final long BRIEF_FILE_BYTES = 256L << 20;

  private Ceilings() {}

  /** Measures all limits, of the device of a folder too. Takes somewhat more than half a minute. */
  public static List<Ceiling> brief(Path folder) throws IOException, InterruptedException {
    return measure(folder, BRIEF_FILE_BYTES, BRIEF);
  }

  static List<Ceiling> measure(Path folder, long fileBytes, Trials trials)
      throws IOException, InterruptedException {
    var ceilings = new ArrayList<Ceiling>();
    ceilings.addAll(new DiskCeiling(folder, fileBytes, trials).measure());
    ceilings.addAll(new NetCeiling(trials).measure());
    ceilings.addAll(CoreLimits.measure(trials));
    ceilings.addAll(new IndexCeiling(folder, trials).measure());
    return ceilings;
  }
}
