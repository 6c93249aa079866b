package ninebark.deploy.admin.backup;

import java.io.IOException;
import ninebark.lifecycle.backup.RestoreScope;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that choose an archive, one of its restore points, and the objects to read. */
public final class ArchiveChoice {
  @Parameters(
      paramLabel = "s3://BUCKET[/PREFIX]",
      arity = "0..1",
      description = "Only these objects (default: all).")
  private String objects = "";

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description = "A point in time, such as '2 d ago' (default: the newest restore point).")
  private String time = "";

  @Mixin private ArchiveOptions archive;
  @Mixin private RestorePointOption restorePoint;

  public ArchiveOptions archive() {
    return archive;
  }

  public RestoreScope scope() throws IOException {
    return restorePoint.addTo(ArchiveOptions.scope(objects, time));
  }
}
