package ninebark.deploy.admin.user;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Map;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.client.GatewayOptions;
import ninebark.deploy.setup.text.Table;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Manages accounts, each with a root user, users and buckets of its own. */
@Command(
    name = "account",
    description = {
      "Create accounts with users and buckets of their own, and close them.",
      "",
      "To limit what the users of an account may do, use service control policies, for example:",
      "  aws --endpoint-url http://127.0.0.1:9000 organizations list-policies \\",
      "    --filter SERVICE_CONTROL_POLICY"
    },
    synopsisSubcommandLabel = "COMMAND",
    sortOptions = false)
public final class AccountCommand extends CommandGroup {
  @Mixin private GatewayOptions gateway;

  @Command(name = "add", description = "Create an account and print its root access key, once.")
  void add(
      @Parameters(paramLabel = "NAME", description = "Name of the account.") String name,
      @Option(
              names = "--email",
              paramLabel = "ADDRESS",
              defaultValue = "",
              description = "Address of the person who is responsible for it.")
          String email)
      throws IOException, InterruptedException {
    var created =
        gateway
            .client()
            .organizations("CreateAccount", Map.of("AccountName", name, "Email", email))
            .path("CreateAccountStatus");
    var number = created.path("AccountId").asString();
    print("account     %s%n".formatted(number));
    printNewKey(number);
  }

  @Command(name = "list", description = "List all accounts.")
  void list() throws IOException, InterruptedException {
    var table = new Table("account", "number", "state", "e-mail");
    for (var account : all()) {
      table.row(
          account.path("Name").asString(),
          account.path("Id").asString(),
          account.path("State").asString().equals("ACTIVE") ? "active" : "closed",
          account.path("Email").asString());
    }
    print(table.text());
  }

  @Command(
      name = "key",
      description = "Replace the access keys of the account's root user, and print the new one.")
  void key(@Parameters(paramLabel = "NAME", description = "Name or number.") String name)
      throws IOException, InterruptedException {
    printNewKey(number(name));
  }

  @Command(
      name = "close",
      description = "Refuse all requests of the account's users, and all for its buckets.")
  void close(@Parameters(paramLabel = "NAME", description = "Name or number.") String name)
      throws IOException, InterruptedException {
    gateway.client().organizations("CloseAccount", Map.of("AccountId", number(name)));
  }

  @Command(name = "reopen", description = "Open a closed account again.")
  void reopen(@Parameters(paramLabel = "NAME", description = "Name or number.") String name)
      throws IOException, InterruptedException {
    gateway.client().organizations("ReopenAccount", Map.of("AccountId", number(name)));
  }

  private void printNewKey(String number) throws IOException, InterruptedException {
    var key =
        gateway
            .client()
            .organizations("ReplaceRootAccessKey", Map.of("AccountId", number))
            .path("AccessKey");
    print(
        "access key  %s%nsecret key  %s%n%nThe secret key is not shown again.%n"
            .formatted(key.path("AccessKeyId").asString(), key.path("SecretAccessKey").asString()));
  }

  private JsonNode all() throws IOException, InterruptedException {
    return gateway.client().organizations("ListAccounts", Map.of()).path("Accounts");
  }

  private String number(String name) throws IOException, InterruptedException {
    var found = new ArrayList<String>();
    for (var account : all()) {
      var number = account.path("Id").asString();
      if (number.equals(name)) {
        return number;
      }
      if (account.path("Name").asString().equals(name)) {
        found.add(number);
      }
    }
    if (found.size() != 1) {
      throw new IOException(
          "account %s: found %d with this name, expected 1; 'ninebark account list' shows all"
              .formatted(name, found.size()));
    }
    return found.getFirst();
  }
}
