package ninebark.deploy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.keys.KeysEndpoints;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Keeps the root key safe, and replaces it. */
@Command(
    name = "root",
    description = "Save and replace the root key, which encrypts all data.",
    synopsisSubcommandLabel = "COMMAND")
final class RootKeyCommand extends CommandGroup {
  @Command(
      name = "backup",
      description = {
        "Copy the root key to a file, for example on a USB stick.",
        "",
        "Without this key, the store's data cannot be read. 'ninebark status' reminds of it until"
            + " there is a copy. Keep the copy apart from the disks.",
        ""
      })
  int backup(
      @Parameters(paramLabel = "FILE", description = "The new file.") Path copy,
      @Option(
              names = "--data",
              paramLabel = "DIR",
              description = "Data folder of the server (default: that of the running server).")
          Optional<Path> folder,
      @Option(
              names = "--config",
              paramLabel = "FILE",
              description =
                  "Configuration file of the server (default: /etc/ninebark/ninebark.yaml, if there"
                      + " is one).")
          Optional<Path> file)
      throws IOException, ConfigException {
    var config = ConfigFile.ofServer(file, folder);
    var running =
        file.isPresent()
            ? Optional.<LocalServer>empty()
            : LocalServer.find(folder, System.getenv());
    var key =
        running.isPresent()
            ? RootKey.of(System.getenv(), running.get().rootKey(), config.keyService())
            : DataFolder.rootKey(config.data(), config, System.getenv());
    key.backUp(copy);
    // Without options, any server that runs on this machine is chosen, so the output names it.
    var data = running.map(LocalServer::data).orElse(config.data()).toAbsolutePath().normalize();
    print(
        "The root key of the store in %s is saved in %s. Keep this file apart from the disks.\n"
            .formatted(data, copy));
    return 0;
  }

  @Command(
      name = "rotate",
      description = {
        "Replace the root key while the store runs.",
        "",
        "New data is encrypted under the new key, and so are the KMS keys and the secrets of users."
            + " No object is read or written. The old key stays in the file, because old objects"
            + " need it. Back the file up again afterwards.",
        ""
      })
  int rotate(
      @Option(
              names = "--end-sessions",
              description =
                  "Also end all temporary access keys, console logins and shared links. Use this if"
                      + " the old key may be stolen, because it can otherwise forge them for 36"
                      + " hours.")
          boolean endsSessions,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var sessions =
        endsSessions
            ? """
            All temporary access keys, console logins and shared links under earlier root keys have ended.
            A stolen root key can also reveal other secrets, so follow 'If the root key was stolen' in ENCRYPTION.md.
            """
            : "Temporary access keys under the old key work for another 36 hours. If that key"
                + " may be stolen, end them now: ninebark keys root rotate --end-sessions\n";
    return server.print(
        to ->
            to.command(endsSessions ? KeysEndpoints.END_SESSIONS : KeysEndpoints.ROTATE, Map.of()),
        KeysEndpoints.Rotation.class,
        rotation ->
            "The root key is replaced, and %s encrypted under the new one. Now back it up: ninebark keys root backup FILE\n%s"
                .formatted(
                    Amounts.count(rotation.secretCount(), "user or key is", "users and keys are"),
                    sessions));
  }
}
