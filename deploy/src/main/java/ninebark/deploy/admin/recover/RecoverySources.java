package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.backup.ArchiveOptions;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.backup.RecoveryRequest;
import ninebark.storagenode.provider.ProviderAccess;
import picocli.CommandLine.Option;

/** The options that name the backup and the remote tiers of a lost store. */
public final class RecoverySources {
  @Option(
      names = "--from",
      paramLabel = "URL",
      description = "Address of the backup, with /BUCKET or /BUCKET/FOLDER.")
  private Optional<URI> backup = Optional.empty();

  @Option(
      names = "--from-profile",
      paramLabel = "NAME",
      description =
          "Profile of the AWS CLI with an access key of the backup's provider (default: the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the default profile).")
  private Optional<String> profile = Optional.empty();

  @Option(
      names = "--no-backup",
      description =
          "There is no backup, or it is lost, so the newest tier supplies the users and settings. A backup cannot join this recovery later.")
  private boolean hasNoBackup;

  @Option(
      names = "--tier",
      paramLabel = "CLASS=URL",
      description = "A remote tier, such as COLD=https://s3.example.org/cold. May be repeated.")
  private final Map<String, URI> tiers = new LinkedHashMap<>();

  @Option(
      names = "--tier-profile",
      paramLabel = "CLASS=NAME",
      description = "Profile with an access key of that tier (default: as for the backup).")
  private final Map<String, String> tierProfiles = new LinkedHashMap<>();

  @Option(
      names = "--skip-tier-check",
      description =
          "Do not read the data that stays in tiers. That is much faster, but changed data goes unnoticed until 'ninebark lifecycle tier check --all'.")
  private boolean skipsTierData;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "The saved root key. A store whose disks have survived needs none.")
  private Optional<Path> key = Optional.empty();

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "Recover the state of an earlier time into a new store: '2 d ago', or a time such as 2026-12-24T18:30:00.")
  private String time = "";

  @Option(
      names = "--restore-point",
      paramLabel = "ID",
      description =
          "Your choice as TIME/DIGEST, when the command has shown several restore points of the backup or a tier. May be repeated.")
  private final List<String> restorePoints = new ArrayList<>();

  /** Returns true if an option names a backup or a tier. */
  public boolean isPresent() {
    return backup.isPresent() || !tiers.isEmpty();
  }

  /** Reads the access keys and the root key. */
  public RecoveryRequest request(Map<String, String> environment) throws IOException {
    if (hasNoBackup && backup.isPresent()) {
      throw new IOException("found both --from and --no-backup, expected only one of them");
    }
    for (var name : tierProfiles.keySet()) {
      if (!tiers.containsKey(name)) {
        throw new IOException("--tier-profile: found " + name + ", expected a class of --tier");
      }
    }
    var accesses = new HashMap<String, ProviderAccess>();
    for (var tier : tiers.entrySet()) {
      var ofTier = Optional.ofNullable(tierProfiles.get(tier.getKey())).or(() -> profile);
      accesses.put(
          tier.getKey(),
          ArchiveOptions.access(tier.getValue(), environment, ofTier, "--tier-profile"));
    }
    var choices = new ArrayList<RestorePointId>();
    for (var text : restorePoints) {
      choices.add(ArchiveOptions.restorePoint(text));
    }
    return new RecoveryRequest(
        backup.isPresent()
            ? Optional.of(
                ArchiveOptions.access(backup.get(), environment, profile, "--from-profile"))
            : Optional.empty(),
        accesses,
        ArchiveOptions.scope("", time).moment(),
        ArchiveOptions.savedKey(key),
        choices,
        skipsTierData,
        hasNoBackup);
  }
}
