package ninebark.deploy.admin.imports;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.minio.MinioArchive;
import ninebark.gateway.services.minio.MinioIdentities;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark migrate iam}: moves the identities that MinIO exports into this store. */
@Command(
    name = "iam",
    description = {
      "Add the users, groups, policies and access keys of a MinIO server.",
      "",
      "Applications keep their access keys. What cannot be added is listed with the reason."
          + " Repeat the command to add the rest."
    })
public final class ImportCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Parameters(
      paramLabel = "FILE",
      description = "Archive that 'mc admin cluster iam export' wrote.")
  private Path file;

  @Option(names = "--dry-run", description = "Only show what would be added, and what not.")
  private boolean isDryRun;

  @Option(
      names = "--root-user",
      paramLabel = "NAME",
      description =
          "Name of MinIO's root user. The access keys that it created are added, each as"
              + " an administrator.")
  private Optional<String> rootUser = Optional.empty();

  @Mixin private AdminOptions server;

  @Override
  public Integer call() throws IOException, InterruptedException {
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
    var view = ImportView.of(!isDryRun, all, translation.missing(), translation.warnings(), result);
    server.print(server.json() ? AdminJson.write(view) : view.text());
    return isDryRun || result.refused().isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  private static MinioArchive read(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return MinioArchive.read(file.toString(), in);
    }
  }
}
