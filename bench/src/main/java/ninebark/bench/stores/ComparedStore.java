package ninebark.bench.stores;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import ninebark.bench.drives.DriveServer;
import ninebark.storagenode.trust.ClusterAuthority;

/** A store that the benchmark can start: a build of Ninebark, or a peer. */
public interface ComparedStore {
  String NINEBARK = "Ninebark";
  String BEFORE = "Ninebark before";
  String MINIO = "MinIO";

  /** Returns the heading of its column. */
  String name();

  boolean supports(Setup setup);

  /** Returns its version and its settings in a set-up, as Markdown. */
  String description(Setup setup);

  /**
   * Starts a new store in a set-up other than {@link Setup#DRIVES}. The store may need a moment
   * longer before it accepts uploads. Its log is a file named {@code log} below the folder.
   */
  MeasuredStore start(Setup setup, Path folder) throws IOException, InterruptedException;

  /** Returns the starter for {@link Setup#DRIVES}, if the store supports that set-up. */
  default DriveServer.Starter onDrives(List<Path> mountPoints) {
    throw new UnsupportedOperationException(name() + " is not measured on modelled drives");
  }

  /** Creates a certificate for {@link Setup#HTTPS}. All stores get the same kind of key. */
  static ClusterAuthority.Issued certificate(Path folder) throws IOException {
    return ClusterAuthority.init(folder.resolve("authority"), UUID.randomUUID(), Instant.now())
        .issue(
            folder.resolve("certificates"),
            "server",
            List.of("localhost", "127.0.0.1"),
            Duration.ofDays(30),
            Instant.now());
  }
}
