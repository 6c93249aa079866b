package ninebark.deploy.admin.client;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.membership.Membership;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.client.AdminConnection;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.storagenode.trust.ProcessRole;

/** Finds the member of a cluster that runs on this machine without a gateway. */
final class LocalMember {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private LocalMember() {}

  /**
   * Returns the membership of the process that the options of a command mean, if it has no gateway.
   *
   * @param data the value of {@code --data}
   * @param admin the value of {@code --admin}
   */
  static Optional<Membership> find(
      Optional<Path> data, Optional<String> admin, Optional<Path> authorities)
      throws IOException, InterruptedException {
    var folders =
        data.isPresent()
            ? List.of(data.get())
            : admin.isPresent()
                ? folderAt(admin.get(), authorities).stream().toList()
                : LocalServers.memberFolders();
    var members = new ArrayList<Membership>();
    for (var folder : folders) {
      if (Files.isReadable(folder.resolve(DataFolder.MEMBERSHIP))) {
        Membership.read(folder)
            .filter(one -> one.stage() == Membership.Stage.MEMBER)
            .ifPresent(members::add);
      }
    }
    // Among several, a command could ask on behalf of the wrong one.
    return members.stream()
        .findFirst()
        .filter(one -> members.size() == 1 && !one.self().has(ProcessRole.GATEWAY));
  }

  /** A process names its data folder only to clients on its own machine. */
  private static Optional<Path> folderAt(String admin, Optional<Path> authorities)
      throws InterruptedException {
    try {
      var address = ChosenServer.parse("--admin", admin);
      if (!AdminConnection.isOnThisMachine(address.getHost())) {
        return Optional.empty();
      }
      try (var server = AdminConnection.open(address, authorities)) {
        return server
            .send(
                at -> HttpRequest.newBuilder(at.resolve("/health/live")),
                TIMEOUT,
                HttpResponse.BodyHandlers.ofString())
            .headers()
            .firstValue(AdminServer.DATA_HEADER)
            .flatMap(PercentCoding::decodePath)
            .map(Path::of);
      }
    } catch (IOException unreachable) {
      // The caller reports the failure of its own request.
      return Optional.empty();
    }
  }
}
