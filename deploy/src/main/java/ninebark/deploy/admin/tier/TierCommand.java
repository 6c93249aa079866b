package ninebark.deploy.admin.tier;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.backup.ArchiveOptions;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.deploy.admin.backup.JobOutput;
import ninebark.deploy.admin.backup.ProviderOptions;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.tier.TierWorker;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.TimeSpan;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark lifecycle tier}: keeps storage classes at providers. */
@Command(
    name = "tier",
    description = "Keep the data of a storage class in any other S3 store.",
    synopsisSubcommandLabel = "COMMAND")
public final class TierCommand extends CommandGroup {
  private final Map<String, String> environment;

  public TierCommand() {
    this(System.getenv());
  }

  /**
   * @param environment the variables that may contain an access key of the provider
   */
  public TierCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Command(
      name = "add",
      description = {
        "Move the data of a class to a provider, encrypted, now and from now on.",
        "",
        "Repeat it to change the access key or an option.",
        "",
        "Example:",
        "  ninebark lifecycle tier add COLD --to https://s3.example.org/cold --to-profile cold",
        ""
      })
  int add(
      @Parameters(
              paramLabel = "NAME",
              description =
                  "A new storage class such as COLD, or an existing one such as GLACIER_IR.")
          String name,
      @Mixin ProviderOptions provider,
      @Option(
              names = "--storage-class",
              paramLabel = "CLASS",
              description = "Storage class at the provider (default: its standard).")
          Optional<String> providerClass,
      @Option(
              names = "--minimum-age",
              paramLabel = "TIME",
              description =
                  "The provider's minimum storage duration, such as 90d. Younger packs are not compacted.")
          Optional<String> minimumAge,
      @Option(
              names = "--price",
              paramLabel = "NUMBER",
              description =
                  "Price of a TB for a month, for 'ninebark lifecycle classes' and 'lifecycle preview'.")
          Optional<String> price,
      @Option(
              names = "--take-locked",
              arity = "1",
              paramLabel = "true|false",
              description =
                  "Erase locked versions from the disks too. The provider's key can then destroy them (default: as before, at first false).")
          Optional<Boolean> takesLocked,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var access = provider.access(environment);
    var body =
        AdminJson.write(
            new TierAdmin.Settings(
                name,
                access.url(),
                access.accessKeyId(),
                access.secret(),
                providerClass,
                minimumAge.map(this::seconds),
                price,
                takesLocked));
    return server.print(
        admin -> admin.sendSecrets(TierEndpoints.ADD, Map.of(), body, ArchiveOptions.TIMEOUT),
        TiersView.class,
        _ ->
            "The storage class %s has its data at %s. Name it in uploads or lifecycle rules.%nThe provider will have the only copy, which cannot be read without the root key. If you have not saved that key yet, run: ninebark keys root backup FILE%n"
                .formatted(name, access));
  }

  private long seconds(String text) {
    try {
      return TimeSpan.parse(text).toSeconds();
    } catch (IllegalArgumentException malformed) {
      throw invalid("--minimum-age: " + Failures.describe(malformed));
    }
  }

  @Command(
      name = "list",
      description = "Show the tiers and their data. Exits with 1 if one has a problem.")
  int list(@Mixin AdminOptions server) throws IOException, InterruptedException {
    var view =
        server.fetch(
            admin -> admin.query(TierEndpoints.LIST, Map.of(), ArchiveOptions.TIMEOUT),
            TiersView.class);
    print(server.json() ? AdminJson.write(view) : view.text());
    return view.isOk() ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  @Command(
      name = "check",
      description =
          "Verify a tier and prune its unneeded packs, as the store does daily. Exits with 1 if there is a problem.")
  int check(
      @Parameters(paramLabel = "NAME", description = "The tier.") String name,
      @Option(names = "--all", description = "Read all bytes, instead of a thirtieth.")
          boolean readsAll,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var _ =
        server
            .client()
            .command(
                TierEndpoints.CHECK,
                Map.of(TierEndpoints.NAME, name, BackupEndpoints.ALL, Boolean.toString(readsAll)));
    return JobOutput.print(server, TierEndpoints.CHECK);
  }

  @Command(
      name = "drain",
      description = "Bring the data of a tier back to the disks. Its objects keep their class.")
  int drain(
      @Parameters(paramLabel = "NAME", description = "The tier.") String name,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        admin -> admin.command(TierEndpoints.DRAIN, Map.of(TierEndpoints.NAME, name)),
        TiersView.class,
        _ ->
            "The data of %s returns to the disks. When 'ninebark lifecycle tier list' says drained: ninebark lifecycle tier remove %s%n"
                .formatted(name, name));
  }

  @Command(name = "resume", description = "Use a tier again after a drain or a recovery.")
  int resume(
      @Parameters(paramLabel = "NAME", description = "The tier.") String name,
      @Option(names = "--yes", description = "Ask no question.") boolean isConfirmed,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var loss = "Versions in the tier that this store lacks will be deleted.";
    if (!isConfirmed && !Terminal.confirms(loss + " Go on?")) {
      report(loss + " Nothing was changed: add --yes.");
      return ExitCode.SOFTWARE;
    }
    return server.print(
        admin ->
            admin.command(
                TierEndpoints.RESUME, Map.of(TierEndpoints.NAME, name), ArchiveOptions.TIMEOUT),
        TiersView.class,
        view ->
            view.isOk()
                ? "The tier " + name + " is active.\n"
                : "The tier " + name + " is resumed, but see this:\n" + view.problems());
  }

  @Command(
      name = "remove",
      description = "Remove a tier that is unused or drained, and empty its folder.")
  int remove(
      @Parameters(paramLabel = "NAME", description = "The tier.") String name,
      @Option(
              names = "--keep-folder",
              description = "Delete nothing at the provider, for example because it is gone.")
          boolean keepsFolder,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        admin ->
            admin.command(
                TierEndpoints.REMOVE,
                Map.of(
                    TierEndpoints.NAME,
                    name,
                    TierEndpoints.KEEP_FOLDER,
                    Boolean.toString(keepsFolder)),
                ArchiveOptions.TIMEOUT),
        TiersView.class,
        view ->
            view.has(name)
                ? "The tier "
                    + name
                    + " is removed in the background, after the grace time of its data; see 'ninebark lifecycle tier list'.\nIf the server was started recently, its folder is kept for up to "
                    + TierWorker.DELETION_DELAY.toDays()
                    + " days, in case this server is a copy. With --keep-folder, the tier is removed now, and you can empty the folder yourself.\n"
                : "This store has no tier " + name + " now.\n");
  }
}
