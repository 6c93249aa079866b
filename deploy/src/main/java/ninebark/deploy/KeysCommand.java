package ninebark.deploy;

import ninebark.deploy.admin.client.CommandGroup;
import picocli.CommandLine.Command;

/** {@code ninebark keys}: the commands for encryption keys. */
@Command(
    name = "keys",
    description = {
      "Manage the encryption keys: the root key and the KMS keys.",
      "",
      "For access keys, see 'ninebark user' and 'ninebark account'.",
      ""
    },
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {RootKeyCommand.class, KmsKeysCommand.class})
final class KeysCommand extends CommandGroup {}
