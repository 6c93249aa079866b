package ninebark.deploy.admin.client;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import ninebark.deploy.membership.MemberRelay;
import ninebark.deploy.membership.Membership;
import ninebark.gateway.services.admin.AdminJson;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of all commands that talk to a running server: its address and the output format. */
public final class AdminOptions {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(
      names = "--admin",
      paramLabel = "ADDRESS",
      description =
          "Admin address: HOST:PORT of a server on this machine, or a URL such as"
              + " https://store.example:9001 of any server. Requests to a URL are signed with the"
              + " access key that the AWS CLI uses (default: the server on this machine).")
  private Optional<String> admin = Optional.empty();

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Data folder of the server, if several run on this machine.")
  private Optional<Path> data = Optional.empty();

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "Use the access key of this profile of the AWS CLI.")
  private Optional<String> profile = Optional.empty();

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description =
          "Certificate of the authority that a server's certificate must have, in PEM (default:"
              + " AWS_CA_BUNDLE, or the public authorities).")
  private Optional<Path> authorities = Optional.empty();

  @Option(names = "--json", description = "Print JSON.")
  private boolean json;

  @FunctionalInterface
  public interface Request {
    String send(AdminClient server) throws IOException, InterruptedException;
  }

  public boolean json() {
    return json;
  }

  /**
   * Sends a request, prints the response as text, or unchanged with {@code --json}, and returns the
   * exit code.
   */
  public <V> int print(Request request, Class<V> view, Function<V, String> text)
      throws IOException, InterruptedException {
    var response = send(request);
    print(json ? response : text.apply(AdminJson.read(response, view)));
    return CommandLine.ExitCode.OK;
  }

  public <V> V fetch(Request request, Class<V> view) throws IOException, InterruptedException {
    return AdminJson.read(send(request), view);
  }

  /** Sends a request and returns the response. */
  public String send(Request request) throws IOException, InterruptedException {
    return request.send(client());
  }

  /** Sends a query that also works on a member of a cluster without a gateway. */
  public String queryOnAnyMember(String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    try {
      return client().query(path, parameters);
    } catch (IOException failure) {
      var member =
          profile.isPresent()
              ? Optional.<Membership>empty()
              : LocalMember.find(data, admin, authorities);
      return MemberRelay.query(member.orElseThrow(() -> failure), path, parameters);
    }
  }

  public AdminClient client() throws IOException {
    var server =
        new ChosenServer(ChosenServer.Listener.ADMIN, admin, data, profile, System.getenv());
    return new AdminClient(server.address(), authorities, server::key);
  }

  public void print(String text) {
    var out = spec.commandLine().getOut();
    out.print(text);
    out.flush();
  }
}
