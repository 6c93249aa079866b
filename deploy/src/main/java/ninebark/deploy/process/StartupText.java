package ninebark.deploy.process;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.text.Terminal;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.StatusSummary;
import ninebark.deploy.status.StatusView;
import ninebark.gateway.http.ServerCertificates;

/** The text printed after the start: addresses, keys, and a summary of the status. */
public final class StartupText {
  private static final int MAX_FINDINGS = 4;
  private static final String LABEL = "  %-12s  ";
  private static final String NEW_STORE =
      " The store is NEW and empty; if you expected objects, stop it and mount their drives.";

  private StartupText() {}

  /**
   * @param terminal true if a person reads the text; otherwise it is a log, which must not contain
   *     a secret
   */
  public static String of(Store store, Duration startTime, boolean terminal) {
    var credentials = store.credentials();
    var endpoint = store.url(store.address());
    var status = store.admin.status.view(endpoint);
    var text = new StringBuilder(headline(startTime));
    if (store.isNew()) {
      text.insert(text.indexOf(System.lineSeparator()), NEW_STORE);
    }
    line(text, "endpoint", endpoint);
    line(text, "console", store.url(store.adminAddress()) + "/");
    store.websiteAddress().ifPresent(address -> line(text, "websites", store.url(address)));
    line(text, "access key", credentials.accessKey());
    line(text, "secret key", secret(store, terminal));
    store.machine().ifPresent(self -> machine(text, self));
    line(text, "data", store.data().root().toAbsolutePath().normalize() + store.indexPlace());
    line(text, "usable space", new StatusSummary(status).usableSpace());
    line(text, "may fail", new StatusSummary(status).mayFail());
    store.unusedDisks().forEach(sentence -> wrapped(text, "unused", sentence));
    var warnings =
        status.findings().stream().filter(one -> one.level() != Finding.Level.OK).toList();
    warnings.stream()
        .limit(MAX_FINDINGS)
        .forEach(one -> wrapped(text, one.level().name(), one.what()));
    line(text, "next step", nextStep(store, status));
    return text + upload(store, endpoint);
  }

  static String headline(Duration startTime) {
    return String.format(
        Locale.ROOT,
        "Ninebark is ready after %.1f s (version %s).%n%n",
        startTime.toMillis() / 1000.0,
        Version.ofBuild());
  }

  static void machine(StringBuilder text, Machine self) {
    line(
        text,
        "machine",
        "%s in %s, at %s".formatted(self.name(), self.az(), HostPort.format(self.address())));
  }

  private static String nextStep(Store store, StatusView status) {
    if (status.health() != Finding.Level.OK) {
      return "run 'ninebark status', which has all findings and says what to do";
    }
    if (!store.admin.keyStatus().hasBackup()) {
      return "save the root key with 'ninebark keys root backup FILE', and read 'ninebark status'";
    }
    return status.findings().isEmpty()
        ? "none; 'ninebark status' shows the state at any time"
        : "read the notes of 'ninebark status'";
  }

  private static String upload(Store store, String endpoint) {
    var credentials = store.credentials();
    var secret =
        switch (credentials.source()) {
          case ENVIRONMENT -> "$" + RootCredentials.SECRET_VARIABLE;
          case MINIO_ENVIRONMENT -> "$" + RootCredentials.MINIO_SECRET_VARIABLE;
          case WELL_KNOWN -> credentials.secretKey();
          case FILE, GENERATED -> "$(sed -n 's/^secret-key=//p' '" + file(store) + "')";
        };
    return """

    Upload a file in the console, or with the AWS CLI:
      export AWS_ENDPOINT_URL=%s AWS_ACCESS_KEY_ID=%s
      export AWS_SECRET_ACCESS_KEY="%s"
      aws s3 mb s3://first --region us-east-1; echo hello | aws s3 cp - s3://first/hello.txt

    """
        .formatted(endpoint, credentials.accessKey(), secret);
  }

  /** Returns the lines by which MinIO announces that it is ready. Test set-ups wait for them. */
  public static String ofMinio(Store store) {
    return "API: %s%nWebUI: %s%n"
        .formatted(store.url(store.address()), store.url(store.adminAddress()));
  }

  private static String secret(Store store, boolean terminal) {
    var credentials = store.credentials();
    return switch (credentials.source()) {
      case ENVIRONMENT -> "from " + RootCredentials.SECRET_VARIABLE;
      case MINIO_ENVIRONMENT -> "from " + RootCredentials.MINIO_SECRET_VARIABLE;
      case WELL_KNOWN -> credentials.secretKey() + ", the well-known default of MinIO";
      case FILE -> "in " + file(store);
      case GENERATED ->
          (terminal ? credentials.secretKey() + " (shown only once), saved in " : "in ")
              + file(store);
    };
  }

  private static Path file(Store store) {
    return store.credentialsFile().toAbsolutePath().normalize();
  }

  private static void wrapped(StringBuilder text, String name, String sentence) {
    text.append(Terminal.wrap(LABEL.formatted(name), sentence));
  }

  static void line(StringBuilder text, String name, String value) {
    text.append(LABEL.formatted(name) + value + "\n");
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
