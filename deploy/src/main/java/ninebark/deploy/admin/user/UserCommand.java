package ninebark.deploy.admin.user;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.client.GatewayClient;
import ninebark.deploy.admin.client.GatewayOptions;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.storagenode.text.Texts;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Manages users for the daily work; everything else is done with the AWS CLI or Terraform. */
@Command(
    name = "user",
    description = {
      "Create users with access keys of their own, and list, disable and remove them.",
      "",
      "For groups, roles and other policies use any client of IAM, for example:",
      "  aws --endpoint-url http://127.0.0.1:9000 iam list-users"
    },
    synopsisSubcommandLabel = "COMMAND",
    sortOptions = false)
public final class UserCommand extends CommandGroup {
  /** Status of IAM's error {@code EntityAlreadyExists}. */
  private static final int CONFLICT = 409;

  private static final String POLICY_NAME = "ninebark-user";

  /** A policy that denies everything after a time, whatever else allows it. */
  private static final String END_POLICY = "ninebark-until";

  private static final Pattern END = Pattern.compile("\"aws:CurrentTime\":\\s*\"([^\"]+)\"");
  private static final String ADMINISTRATOR = "arn:aws:iam::aws:policy/AdministratorAccess";

  /** The policies that {@code user add} offers. */
  enum Access {
    READONLY("\"s3:Get*\",\"s3:List*\""),
    READWRITE(
        "\"s3:Get*\",\"s3:List*\",\"s3:PutObject*\",\"s3:DeleteObject*\",\"s3:RestoreObject\","
            + "\"s3:AbortMultipartUpload\""),
    /** Adds files, and deletes only the lock files of restic. */
    BACKUP("\"s3:Get*\",\"s3:List*\",\"s3:PutObject\",\"s3:AbortMultipartUpload\""),
    ADMIN("\"*\"");

    private final String actions;

    Access(String actions) {
      this.actions = actions;
    }
  }

  @Mixin private GatewayOptions gateway;

  @Command(name = "add", description = "Create a user and print its access key, once.")
  void add(
      @Parameters(paramLabel = "NAME", description = "Name of the user.") String name,
      @Option(
              names = "--policy",
              paramLabel = "POLICY",
              required = true,
              description = "What the user may do: ${COMPLETION-CANDIDATES}.")
          Access access,
      @Option(
              names = "--bucket",
              paramLabel = "PATTERN",
              description =
                  "Buckets to which the policy applies, for example 'backup-*' (default: all).")
          Optional<String> bucket,
      @Option(
              names = "--until",
              paramLabel = "DATE",
              description =
                  "Last day of access, in UTC, such as 2027-03-31, or a time such as"
                      + " 2027-03-31T17:00:00Z (default: no end).")
          Optional<String> until)
      throws IOException, InterruptedException {
    if (access == Access.ADMIN && bucket.isPresent()) {
      throw new IOException(
          "found --bucket with the policy admin, which always applies to the whole store."
              + " To limit a user to some buckets, use --policy readwrite");
    }
    var end = until.map(this::end);
    var client = gateway.client();
    create(client, name);
    try {
      if (end.isPresent()) {
        putPolicy(client, name, END_POLICY, denialAfter(end.get()));
      }
      if (access == Access.ADMIN) {
        client.iam("AttachUserPolicy", Map.of("UserName", name, "PolicyArn", ADMINISTRATOR));
      } else {
        putPolicy(client, name, POLICY_NAME, policy(access, bucket.orElse("*")));
      }
      printNewKey(client, name);
      if (access == Access.BACKUP) {
        print(
            "%nThe key can still replace files. To keep their old versions, enable versioning:%n"
                    .formatted()
                + "  aws s3api put-bucket-versioning --bucket %s".formatted(bucket.orElse("BUCKET"))
                + " --versioning-configuration Status=Enabled\n");
      }
    } catch (IOException incomplete) {
      remove(client, name);
      throw incomplete;
    }
  }

  private static void create(GatewayClient client, String name)
      throws IOException, InterruptedException {
    try {
      client.iam("CreateUser", Map.of("UserName", name));
    } catch (GatewayClient.CallRefusedException refused) {
      if (refused.status() != CONFLICT) {
        throw refused;
      }
      throw new IOException(
          ("user %1$s: exists already, and was not changed. Another access key:"
                  + " 'ninebark user rotate-key %1$s'. Other rights: first 'ninebark user remove"
                  + " %1$s', which also removes its access keys")
              .formatted(name),
          refused);
    }
  }

  /** Parses the end of access. A date includes the whole day. */
  private Instant end(String text) {
    try {
      var end =
          text.indexOf('T') < 0
              ? LocalDate.parse(text).plusDays(1).atStartOfDay(ZoneOffset.UTC).toInstant()
              : Instant.parse(text);
      if (!end.isAfter(Instant.now())) {
        throw invalid("--until: found " + text + ", expected a date in the future");
      }
      return end;
    } catch (DateTimeParseException malformed) {
      throw invalid(
          "--until: found '"
              + text
              + "', expected a date such as 2027-03-31, or a time such as 2027-03-31T17:00:00Z");
    }
  }

  private static String denialAfter(Instant end) {
    return """
    {"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"*",
    "Condition":{"DateGreaterThanEquals":{"aws:CurrentTime":"%s"}}}}\
    """
        .formatted(end);
  }

  private static void putPolicy(GatewayClient client, String user, String name, String document)
      throws IOException, InterruptedException {
    client.iam(
        "PutUserPolicy", Map.of("UserName", user, "PolicyName", name, "PolicyDocument", document));
  }

  private void printNewKey(GatewayClient client, String name)
      throws IOException, InterruptedException {
    var key =
        client.iam("CreateAccessKey", Map.of("UserName", name)).child("AccessKey").orElseThrow();
    print(
        "access key  %s%nsecret key  %s%n%nThe secret key is not shown again.%n"
            .formatted(key.required("AccessKeyId"), key.required("SecretAccessKey")));
  }

  private static String policy(Access access, String bucket) {
    // A list of buckets has those that the user may use, without a right to all names.
    var locks =
        access == Access.BACKUP
            ? """
            ,
            {"Effect":"Allow","Action":"s3:DeleteObject",
            "Resource":["arn:aws:s3:::%s/locks/*","arn:aws:s3:::%s/*/locks/*"]}\
            """
                .formatted(bucket, bucket)
            : "";
    return """
    {"Version":"2012-10-17","Statement":[
    {"Effect":"Allow","Action":[%s],"Resource":["arn:aws:s3:::%s","arn:aws:s3:::%s/*"]}%s]}\
    """
        .formatted(access.actions, bucket, bucket, locks);
  }

  @Command(name = "list", description = "List all users.")
  void list() throws IOException, InterruptedException {
    var client = gateway.client();
    var table = new Table("user", "access key", "state", "created", "last used", "until");
    for (var user : members(client, "ListUsers", Map.of(), "Users")) {
      var name = user.required("UserName");
      var keys = keys(client, name);
      var end = end(client, name);
      if (keys.isEmpty()) {
        table.row(name, "none", "", user.required("CreateDate"), "", end.orElse(""));
      }
      for (var key : keys) {
        table.row(
            name,
            key.required("AccessKeyId"),
            isActive(key) ? "active" : "disabled",
            key.required("CreateDate"),
            lastUse(client, key.required("AccessKeyId")),
            // Times of this form sort by their characters.
            Stream.concat(end.stream(), key.optional("Expiration").stream())
                .min(String::compareTo)
                .orElse(""));
      }
    }
    print(table.text());
  }

  /** Returns the end of a user's access, if {@code --until} has set one. */
  private static Optional<String> end(GatewayClient client, String name)
      throws IOException, InterruptedException {
    var user = Map.of("UserName", name);
    if (members(client, "ListUserPolicies", user, "PolicyNames").stream()
        .noneMatch(policy -> policy.text().equals(END_POLICY))) {
      return Optional.empty();
    }
    var document =
        client
            .iam("GetUserPolicy", Map.of("UserName", name, "PolicyName", END_POLICY))
            .required("PolicyDocument");
    return Texts.matches(END, URLDecoder.decode(document, StandardCharsets.UTF_8))
        .map(found -> found.group(1))
        .findFirst();
  }

  @Command(
      name = "rotate-key",
      description = "Create a second access key and print it, once. The old key stays valid.")
  void rotateKey(@Parameters(paramLabel = "NAME", description = "Name of the user.") String name)
      throws IOException, InterruptedException {
    var client = gateway.client();
    var old = keys(client, name);
    if (old.size() > 1) {
      throw new IOException(
          ("user %s: found %d access keys, expected one;"
                  + " 'ninebark user remove-key %s KEY' removes one that no application uses")
              .formatted(name, old.size(), name));
    }
    // A new key would let a disabled user in again.
    if (old.stream().anyMatch(key -> !isActive(key))) {
      throw new IOException(
          "user %s: found a disabled access key, expected an active one; see 'ninebark user enable'"
              .formatted(name));
    }
    printNewKey(client, name);
    for (var key : old) {
      print(
          ("%nThe old key stays valid. Remove it when all applications use the new one:%n"
                  + "  ninebark user remove-key %s %s%n")
              .formatted(name, key.required("AccessKeyId")));
    }
  }

  @Command(
      name = "remove-key",
      description = "Remove one access key of a user. Every gateway refuses it from now on.")
  void removeKey(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the user.") String name,
      @Parameters(index = "1", paramLabel = "KEY", description = "The access key, as in the list.")
          String key)
      throws IOException, InterruptedException {
    removeKey(gateway.client(), name, key);
  }

  private static void removeKey(GatewayClient client, String name, String key)
      throws IOException, InterruptedException {
    client.iam("DeleteAccessKey", Map.of("UserName", name, "AccessKeyId", key));
  }

  private static String lastUse(GatewayClient client, String key)
      throws IOException, InterruptedException {
    return client
        .iam("GetAccessKeyLastUsed", Map.of("AccessKeyId", key))
        .child("AccessKeyLastUsed")
        .flatMap(use -> use.optional("LastUsedDate"))
        .orElse("never");
  }

  private static boolean isActive(XmlElement key) {
    return key.required("Status").equals("Active");
  }

  @Command(
      name = "disable",
      description = "Refuse the user's access keys from now on, at every gateway.")
  void disable(@Parameters(paramLabel = "NAME", description = "Name of the user.") String name)
      throws IOException, InterruptedException {
    setStatus(name, "Inactive");
    print("The access keys of %s are refused from now on.%n".formatted(name));
  }

  @Command(name = "enable", description = "Accept the user's access keys again.")
  void enable(@Parameters(paramLabel = "NAME", description = "Name of the user.") String name)
      throws IOException, InterruptedException {
    setStatus(name, "Active");
    print("The access keys of %s are accepted again.%n".formatted(name));
  }

  @Command(
      name = "remove",
      description = "Remove a user with its access keys and policies. Its objects stay.")
  void remove(@Parameters(paramLabel = "NAME", description = "Name of the user.") String name)
      throws IOException, InterruptedException {
    remove(gateway.client(), name);
    print("The user %s is removed. Its objects stay.%n".formatted(name));
  }

  private static void remove(GatewayClient client, String name)
      throws IOException, InterruptedException {
    var user = Map.of("UserName", name);
    for (var key : keys(client, name)) {
      removeKey(client, name, key.required("AccessKeyId"));
    }
    for (var policy : members(client, "ListUserPolicies", user, "PolicyNames")) {
      client.iam("DeleteUserPolicy", Map.of("UserName", name, "PolicyName", policy.text()));
    }
    for (var policy : members(client, "ListAttachedUserPolicies", user, "AttachedPolicies")) {
      client.iam(
          "DetachUserPolicy", Map.of("UserName", name, "PolicyArn", policy.required("PolicyArn")));
    }
    for (var group : members(client, "ListGroupsForUser", user, "Groups")) {
      client.iam(
          "RemoveUserFromGroup",
          Map.of("UserName", name, "GroupName", group.required("GroupName")));
    }
    client.iam("DeleteUser", user);
  }

  private void setStatus(String name, String status) throws IOException, InterruptedException {
    var client = gateway.client();
    for (var key : keys(client, name)) {
      client.iam(
          "UpdateAccessKey",
          Map.of("UserName", name, "AccessKeyId", key.required("AccessKeyId"), "Status", status));
    }
  }

  private static List<XmlElement> keys(GatewayClient client, String name)
      throws IOException, InterruptedException {
    return members(client, "ListAccessKeys", Map.of("UserName", name), "AccessKeyMetadata");
  }

  private static List<XmlElement> members(
      GatewayClient client, String action, Map<String, String> parameters, String element)
      throws IOException, InterruptedException {
    var all = new ArrayList<XmlElement>();
    var next = new HashMap<>(parameters);
    next.put("MaxItems", "1000");
    while (true) {
      var page = client.iam(action, next);
      all.addAll(page.child(element).orElseThrow().all("member"));
      var marker = page.optional("Marker");
      if (marker.isEmpty()) {
        return all;
      }
      next.put("Marker", marker.get());
    }
  }
}
