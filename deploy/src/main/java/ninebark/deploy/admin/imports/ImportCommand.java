package ninebark.deploy.admin.imports;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.minio.MinioArchive;
import ninebark.gateway.services.minio.MinioIdentities;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark import}: moves what other stores export into this store. */
@Command(
    name = "import",
    description = "Move users and access keys of another store into this store.",
    synopsisSubcommandLabel = "COMMAND")
public final class ImportCommand extends CommandGroup {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static MinioArchive read(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return MinioArchive.read(file.toString(), in);
    }
  }

  @Command(
      name = "iam",
      description = {
        "Add the users, groups, policies and access keys of a MinIO server.",
        "",
        "Applications keep their access keys. What cannot be added is listed with the reason."
            + " Repeat the command to add the rest."
      })
  int iam(
      @Parameters(
              paramLabel = "FILE",
              description = "Archive that 'mc admin cluster iam export' wrote.")
          Path file,
      @Option(names = "--dry-run", description = "Only show what would be added, and what not.")
          boolean isDryRun,
      @Option(
              names = "--root-user",
              paramLabel = "NAME",
              description =
                  "Name of MinIO's root user. The access keys that it created are added, each as"
                      + " an administrator.")
          Optional<String> rootUser,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var translation = new MinioIdentities(read(file), rootUser, Instant.now());
    var all = translation.translate();
    var result =
        server.fetch(
            to ->
                to.sendSecrets(
                    ImportEndpoints.IMPORT,
                    Map.of(ImportEndpoints.DRY_RUN, Boolean.toString(isDryRun)),
                    AdminJson.write(all),
                    TIMEOUT),
            IdentityImport.Result.class);
    var view = ImportView.of(!isDryRun, all, translation.missing(), result);
    print(server.json() ? AdminJson.write(view) : view.text());
    return isDryRun || result.refused().isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
  }
}
