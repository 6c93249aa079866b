package ninebark.deploy.process;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.gateway.http.ServerCertificates;

/** The text printed after the start: addresses, keys, and the failures that the store survives. */
public final class StartupText {
  private StartupText() {}

  /**
   * @param terminal true if a person reads the text; otherwise it is a log, which must not contain
   *     a secret
   */
  public static String of(Store store, Duration startTime, boolean terminal) {
    var credentials = store.credentials();
    var endpoint = store.url(store.address());
    var text = new StringBuilder();
    text.append(
        String.format(
            Locale.ROOT, "Ninebark is ready after %.1f s.%n%n", startTime.toMillis() / 1000.0));
    line(text, "endpoint", endpoint);
    line(text, "access key", credentials.accessKey());
    secret(text, store, terminal);
    line(text, "console", store.url(store.adminAddress()) + "/");
    line(text, "metrics", store.url(store.adminAddress()) + "/metrics");
    store.websiteAddress().ifPresent(address -> line(text, "websites", store.url(address)));
    store
        .machine()
        .map(
            self ->
                "%s in %s, at %s"
                    .formatted(self.name(), self.az(), HostPort.format(self.address())))
        .ifPresent(self -> line(text, "machine", self));
    line(text, "data", store.data().root().toAbsolutePath().normalize().toString());
    if (!store.diskFolders().isEmpty()) {
      if (store.machine().isEmpty()) {
        line(text, "", "(index and keys" + store.indexPlace() + ")");
      }
      line(
          text,
          "disks",
          store.diskFolders().stream().map(Path::toString).collect(Collectors.joining(", ")));
    }
    text.append(
        "\n  Each storage class has an erasure code, where RS(k,m) means k data and m parity"
            + " shards.\n  These are the codes, and the failures that the healthy store survives:\n");
    for (var sentence : store.guarantees()) {
      text.append("  ").append(sentence).append('\n');
    }
    store
        .offeredCodes()
        .ifPresent(
            offer -> text.append("  NOTE: %s; see 'ninebark disk codes'.%n".formatted(offer)));
    if (store.isDrainingDataFolder()) {
      text.append(
          "  Older objects are moving from the data folder to the drives; 'ninebark status' shows"
              + " what is left.\n");
    }
    text.append(store.nodes().isEmpty() ? drives(store) : nodes(store));
    text.append("Upload a file:\n\n  ")
        .append("AWS_ACCESS_KEY_ID=")
        .append(credentials.accessKey())
        .append(" AWS_SECRET_ACCESS_KEY=")
        .append(
            switch (credentials.source()) {
              case ENVIRONMENT -> "\"$" + RootCredentials.SECRET_VARIABLE + "\"";
              case MINIO_ENVIRONMENT -> "\"$" + RootCredentials.MINIO_SECRET_VARIABLE + "\"";
              case WELL_KNOWN -> credentials.secretKey();
              case FILE, GENERATED -> "\"$(sed -n 's/^secret-key=//p' '" + file(store) + "')\"";
            })
        .append(" AWS_DEFAULT_REGION=us-east-1 AWS_ENDPOINT_URL=")
        .append(endpoint)
        .append(" sh -c 'aws s3 mb s3://first; echo hello | aws s3 cp - s3://first/hello.txt'\n\n");
    return text.toString();
  }

  /** Returns the lines by which MinIO announces that it is ready. Test set-ups wait for them. */
  public static String ofMinio(Store store) {
    return "API: %s%nWebUI: %s%n"
        .formatted(store.url(store.address()), store.url(store.adminAddress()));
  }

  private static void secret(StringBuilder text, Store store, boolean terminal) {
    var credentials = store.credentials();
    switch (credentials.source()) {
      case ENVIRONMENT -> line(text, "secret key", "from " + RootCredentials.SECRET_VARIABLE);
      case MINIO_ENVIRONMENT ->
          line(text, "secret key", "from " + RootCredentials.MINIO_SECRET_VARIABLE);
      case WELL_KNOWN ->
          line(text, "secret key", credentials.secretKey() + ", the well-known default of MinIO");
      case FILE -> line(text, "secret key", "in " + file(store) + ", readable by you only");
      case GENERATED -> {
        if (terminal) {
          line(text, "secret key", credentials.secretKey());
          line(text, "", "(shown only once; it is stored in " + file(store) + ")");
        } else {
          line(text, "secret key", "in " + file(store) + ", readable by you only");
        }
      }
    }
  }

  private static Path file(Store store) {
    return store.credentialsFile().toAbsolutePath().normalize();
  }

  private static String drives(Store store) {
    var drives = store.domains().drives();
    return (drives.size() == 1
            ? "  All disks are on one drive: damaged shards are repaired, but the loss of this drive loses all data.\n"
            : "  The disks are on " + drives.size() + " drives.\n")
        + "  Each acknowledged write is synced to disk.\n\n";
  }

  private static String nodes(Store store) {
    long up = store.nodes().stream().filter(node -> node.offlineReason().isEmpty()).count();
    return String.format(
        Locale.ROOT,
        "  %d of %d storage nodes are online. Each acknowledged write is synced to disk.%n%n",
        up,
        store.nodes().size());
  }

  static void line(StringBuilder text, String name, String value) {
    text.append(String.format(Locale.ROOT, "  %-12s %s%n", name, value));
  }

  /**
   * Returns the URL of a listener for clients on this machine.
   *
   * @param certificates those of HTTPS; clients accept only the hosts that they are for
   */
  static String url(Optional<ServerCertificates> certificates, InetSocketAddress listener) {
    // Clients cannot connect to the wildcard address.
    boolean isWildcard = listener.getAddress() != null && listener.getAddress().isAnyLocalAddress();
    var host = isWildcard ? "127.0.0.1" : listener.getHostString();
    return certificates
        .map(all -> "https://" + at(all.host(host), listener))
        .orElseGet(() -> "http://" + at(host, listener));
  }

  private static String at(String host, InetSocketAddress listener) {
    return HostPort.format(InetSocketAddress.createUnresolved(host, listener.getPort()));
  }
}
