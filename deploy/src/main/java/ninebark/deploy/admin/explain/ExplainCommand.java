package ninebark.deploy.admin.explain;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark explain}: explains objects, access and recent requests on a running server. */
@Command(
    name = "explain",
    description =
        "Explain where an object is stored, who has access to it, and why a request was slow.",
    synopsisSubcommandLabel = "WHAT")
public final class ExplainCommand extends CommandGroup {
  private static final String SCHEME = "s3://";

  /** The provider may need ten seconds. */
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(30);

  @Command(
      name = "access",
      description = {
        "Show why a principal may or may not access a bucket or an object, or all who may.",
        "",
        "Examples:",
        "  ninebark explain access --as backup s3:GetObject s3://photos/2026/a.jpg",
        "  ninebark explain access --who s3:DeleteObject s3://photos/2026/a.jpg",
        ""
      })
  int access(
      @ArgGroup(multiplicity = "1") Whose whose,
      @Parameters(index = "0", paramLabel = "ACTION", description = "The action in policies.")
          String action,
      @Parameters(
              index = "1",
              paramLabel = "s3://BUCKET[/KEY]",
              description = "The bucket or object.")
          String address,
      @Mixin ConditionOptions conditions,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    Map<String, String> parameters = new LinkedHashMap<>();
    if (!whose.all) {
      parameters.put(AccessEndpoints.AS, whose.principal.orElseThrow());
    }
    parameters.put(AccessEndpoints.ACTION, action);
    if (!address.startsWith(SCHEME) || address.length() == SCHEME.length()) {
      throw invalid("expected s3://BUCKET or s3://BUCKET/KEY, found '" + address + "'");
    }
    int slash = address.indexOf('/', SCHEME.length());
    parameters.put(
        AccessEndpoints.BUCKET,
        address.substring(SCHEME.length(), slash < 0 ? address.length() : slash));
    if (slash > 0 && slash + 1 < address.length()) {
      parameters.put(AccessEndpoints.KEY, address.substring(slash + 1));
    }
    conditions.values.forEach(
        (key, value) -> parameters.put(AccessEndpoints.CONDITION + key, value));
    return server.print(
        to -> to.query(AccessEndpoints.ACCESS, parameters), AccessView.class, AccessView::text);
  }

  @Command(
      name = "login",
      description = {
        "Try a login, without issuing keys. With --role, show why the owner of an OpenID Connect"
            + " token may or may not assume that role, and the condition keys that policies can"
            + " test. With --user, show the groups and policies of a user of the LDAP server.",
        "",
        "Examples:",
        "  ninebark explain login --role staff /run/secrets/token",
        "  ninebark explain login --user ann /run/secrets/password",
        ""
      })
  int login(
      @ArgGroup(multiplicity = "1") Login login,
      @Parameters(paramLabel = "FILE", description = "The file with the token or the password.")
          Path secret,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var text = Files.readString(secret).stripTrailing();
    if (login.user.isPresent()) {
      var user = Map.of(AccessEndpoints.USER, login.user.get());
      return server.print(
          to -> to.send(AccessEndpoints.LOGIN, user, text, LOGIN_TIMEOUT),
          DirectoryLoginView.class,
          DirectoryLoginView::text);
    }
    var role = Map.of(AccessEndpoints.ROLE, login.role.orElseThrow());
    return server.print(
        to -> to.send(AccessEndpoints.LOGIN, role, text, LOGIN_TIMEOUT),
        LoginView.class,
        LoginView::text);
  }

  /** The login to try. */
  static final class Login {
    @Option(
        names = "--role",
        paramLabel = "NAME",
        required = true,
        description = "Name or ARN of the role to assume.")
    private Optional<String> role = Optional.empty();

    @Option(
        names = "--user",
        paramLabel = "NAME",
        required = true,
        description = "Name of the user of the LDAP server.")
    private Optional<String> user = Optional.empty();
  }

  @Command(
      name = "request",
      description = {
        "Show why a recent request was slow, or why it was refused with AccessDenied. Without an"
            + " id, list the slowest requests, or with --refused the last refused ones.",
        "",
        "Each server keeps its last 500 refusals, and the last 500 requests that took 100 ms or"
            + " longer.",
        ""
      })
  int request(
      @Parameters(
              arity = "0..1",
              paramLabel = "ID",
              description =
                  "The request id in the error, the access log, or the header x-amz-request-id.")
          Optional<String> id,
      @Option(names = "--refused", description = "List the requests that were refused last.")
          boolean refused,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    if (refused) {
      if (id.isPresent()) {
        throw invalid("expected an id or --refused, found both");
      }
      return server.print(
          to -> to.query(RequestEndpoints.REFUSALS, Map.of()),
          RefusalsView.class,
          RefusalsView::text);
    }
    return id.isEmpty()
        ? server.print(
            to -> to.query(RequestEndpoints.SLOWEST, Map.of()),
            TimesView.Slowest.class,
            TimesView.Slowest::text)
        : server.print(
            to -> to.query(RequestEndpoints.ONE, Map.of(RequestEndpoints.ID, id.get())),
            RequestView.class,
            RequestView::text);
  }

  /** The values that conditions of policies test. */
  static final class ConditionOptions {
    @Option(
        names = "--condition",
        paramLabel = "KEY=VALUE",
        description =
            "A condition key of the request, such as aws:SourceIp=10.0.0.1. Can be repeated.")
    private final Map<String, String> values = new LinkedHashMap<>();
  }

  /** The principals to examine. */
  static final class Whose {
    @Option(
        names = "--as",
        paramLabel = "NAME",
        required = true,
        description = "A user, role/NAME, an ARN, an access key, or 'anonymous'.")
    private Optional<String> principal = Optional.empty();

    @Option(names = "--who", required = true, description = "List all principals with access.")
    private boolean all;
  }

  @Command(
      name = "object",
      description = {
        "Show the stripes, shards, disks and AZs of an object, which failures it survives, and its"
            + " next lifecycle action.",
        ""
      })
  int object(
      @Parameters(paramLabel = "s3://BUCKET/KEY", description = "The object.") String address,
      @Option(
              names = "--version-id",
              paramLabel = "VERSION",
              description = "The version (default: the current one).")
          Optional<String> version,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    int slash = address.indexOf('/', SCHEME.length());
    if (!address.startsWith(SCHEME) || slash < 0 || slash + 1 == address.length()) {
      throw invalid("expected s3://BUCKET/KEY, found '" + address + "'");
    }
    Map<String, String> parameters = new LinkedHashMap<>();
    parameters.put(ExplainEndpoints.BUCKET, address.substring(SCHEME.length(), slash));
    parameters.put(ExplainEndpoints.KEY, address.substring(slash + 1));
    version.ifPresent(id -> parameters.put(ExplainEndpoints.VERSION, id));
    return server.print(
        to -> to.query(ExplainEndpoints.OBJECT, parameters), ObjectView.class, ObjectView::text);
  }
}
