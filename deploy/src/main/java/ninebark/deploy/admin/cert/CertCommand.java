package ninebark.deploy.admin.cert;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.setup.config.HostPort;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.CertificateName;
import ninebark.storagenode.trust.ClusterAuthority;
import ninebark.storagenode.trust.Credentials;
import ninebark.storagenode.trust.JoinClient;
import ninebark.storagenode.trust.JoinServer;
import ninebark.storagenode.trust.ProcessRole;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Creates a cluster's certificate authority and the certificates of its processes. */
@Command(
    name = "cert",
    description = {
      "Create and show the certificates that authenticate the processes of a cluster.",
      "",
      "Run 'init' once. Then run 'invite' for each process on the machine with the authority, and"
          + " 'join'",
      "with the printed token on the machine of the process, where its key is created."
          + " Alternatively,",
      "create the files with 'issue' and copy ca.pem, NAME.pem and NAME.key. Never copy ca.key."
          + " Renew a",
      "certificate the same way before it expires; the process reads changed files without a"
          + " restart."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class CertCommand extends CommandGroup {
  @Command(name = "init", description = "Create the certificate authority of a new cluster.")
  void init(
      @Option(
              names = "--dir",
              paramLabel = "DIR",
              required = true,
              description = "Folder for ca.pem and ca.key.")
          Path folder)
      throws IOException {
    var authority = ClusterAuthority.init(folder, UUID.randomUUID(), Instant.now());
    print(
        "cluster   %s%nauthority %s, valid for %d days%n"
            .formatted(
                authority.cluster(),
                authority.certificateFile(),
                ClusterAuthority.VALIDITY.toDays()));
  }

  @Command(name = "issue", description = "Create or renew the key and certificate of one process.")
  void issue(
      @Mixin HolderOptions holder,
      @Option(
              names = "--out",
              paramLabel = "DIR",
              description =
                  "Folder for NAME.pem and NAME.key (default: the folder of the authority).")
          Optional<Path> out)
      throws IOException {
    var validity = holder.validity();
    var roles = holder.roles();
    try {
      var issued =
          holder
              .authority()
              .issue(
                  out.orElse(holder.folder()),
                  holder.node(),
                  roles,
                  holder.hosts(),
                  validity,
                  Instant.now());
      print(
          "certificate %s, valid until %s%nkey         %s%n"
              .formatted(issued.certificate(), issued.notAfter(), issued.key()));
    } catch (IllegalArgumentException invalid) {
      throw invalid(Failures.describe(invalid));
    }
  }

  @Command(
      name = "invite",
      description = {
        "Print a token with which one process gets its certificate, and wait until it has joined.",
        "",
        "The token works once, only for this process, and only while this command runs."
      })
  int invite(
      @Mixin HolderOptions holder,
      @Option(
              names = "--listen",
              paramLabel = "HOST:PORT",
              required = true,
              description =
                  "Address of this machine as seen by the process; port 0 chooses a free port.")
          String listen,
      @Option(
              names = "--minutes",
              paramLabel = "N",
              defaultValue = "15",
              description = "Time in minutes until the token expires (default: ${DEFAULT-VALUE}).")
          int minutes)
      throws IOException, InterruptedException {
    if (minutes < 1 || minutes > 24 * 60) {
      throw invalid("--minutes: expected 1 to 1440");
    }
    var address =
        HostPort.parse(listen)
            .orElseThrow(() -> invalid("--listen: expected HOST:PORT, found '" + listen + "'"));
    var validity = holder.validity();
    var roles = holder.roles();
    var authority = holder.authority();
    JoinServer.Invitee invitee;
    try {
      invitee =
          new JoinServer.Invitee(
              new CertificateName(authority.cluster(), holder.node(), roles),
              holder.hosts(),
              validity);
    } catch (IllegalArgumentException invalid) {
      throw invalid(Failures.describe(invalid));
    }
    try (var invitation =
        JoinServer.open(authority, invitee, address, Duration.ofMinutes(minutes))) {
      print(
          "On %s, within %d minutes:%n%n  ninebark cert join %s --out DIR%n%n"
              .formatted(holder.node(), minutes, invitation.token()));
      var until = invitation.await();
      print(
          until
              .map(end -> "%s has its certificate, valid until %s%n".formatted(holder.node(), end))
              .orElse("%s did not join in time; the token has expired%n".formatted(holder.node())));
      return until.isPresent() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }
  }

  @Command(
      name = "join",
      description = "Get the certificate of this process with a token from 'invite'.")
  void join(
      @Parameters(paramLabel = "TOKEN", description = "Token printed by 'invite'.") String token,
      @Option(
              names = "--out",
              paramLabel = "DIR",
              required = true,
              description = "Folder for ca.pem, NAME.pem and NAME.key.")
          Path out)
      throws IOException {
    try {
      var issued = JoinClient.join(token, out);
      print(
          "authority   %s%ncertificate %s, valid until %s%nkey         %s%n"
              .formatted(
                  out.resolve("ca.pem"), issued.certificate(), issued.notAfter(), issued.key()));
    } catch (IllegalArgumentException invalid) {
      throw invalid(Failures.describe(invalid));
    }
  }

  @Command(
      name = "show",
      description =
          "Check that the certificate files of a process belong together, and show their content.")
  void show(
      @Option(names = "--authority", paramLabel = "FILE", required = true, description = "ca.pem.")
          Path authority,
      @Option(
              names = "--certificate",
              paramLabel = "FILE",
              required = true,
              description = "NAME.pem.")
          Path certificate,
      @Option(names = "--key", paramLabel = "FILE", required = true, description = "NAME.key.")
          Path key)
      throws IOException {
    var read = Credentials.open(authority, certificate, key);
    print(
        "cluster     %s%nnode        %s%nroles       %s%nvalid from  %s%nvalid until %s%n"
            .formatted(
                read.name().cluster(),
                read.name().node(),
                String.join(
                    ", ", read.name().roles().stream().sorted().map(ProcessRole::label).toList()),
                read.certificate().getNotBefore().toInstant(),
                read.certificate().getNotAfter().toInstant()));
  }
}
