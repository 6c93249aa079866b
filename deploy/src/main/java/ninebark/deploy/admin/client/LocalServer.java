package ninebark.deploy.admin.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.gateway.client.ClientKey;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import org.slf4j.LoggerFactory;

/**
 * A running server on this machine. It publishes its addresses and an access key in a file of its
 * data folder, which only its own user can read, so that commands need no options.
 *
 * <p>The file {@code admin.key} has lines such as {@code endpoint=http://127.0.0.1:9000}. Each
 * start writes it again, with the same key, so that long commands survive a restart.
 *
 * @param data the data folder
 * @param store id of the store, which is the same for all gateways of a cluster
 * @param admin address of the admin listener; if it has HTTPS, it redirects to that
 * @param endpoint the same for S3
 * @param key an access key of the root account, which only this process accepts
 * @param rootKey the file with the root key
 */
public record LocalServer(
    Path data, UUID store, URI admin, URI endpoint, ClientKey key, Path rootKey) {
  /** Name of the file in the data folder. */
  public static final String FILE = "admin.key";

  private static final String SEPARATOR = "=";
  private static final String CONFIGURED = "configured-data";

  /** Returns the address at which clients on this machine reach a listener. */
  public static URI url(InetSocketAddress listener) {
    var address = listener.getAddress();
    return URI.create(
        "http://"
            + (address != null && address.isAnyLocalAddress()
                ? "127.0.0.1:" + listener.getPort()
                : HostPort.format(listener)));
  }

  /**
   * Returns the access key for the server of a data folder: that of the last start, or a new one.
   */
  public static ClientKey key(Path data) {
    var file = data.resolve(FILE);
    try {
      if (Files.exists(file)) {
        return read(file).key();
      }
    } catch (IOException damaged) {
      // The logger is no constant, because each command would then read the configuration of the
      // log.
      LoggerFactory.getLogger(LocalServer.class)
          .info("{}: replaced, because it is damaged", file, damaged);
    }
    return RootCredentials.generate().clientKey();
  }

  /**
   * Returns the server that runs on this machine, if this user may administer it.
   *
   * @param folder its data folder; empty if there is only one server
   * @param environment variables of this process
   * @throws IOException if there are several, or if the file of one is damaged
   */
  public static Optional<LocalServer> find(Optional<Path> folder, Map<String, String> environment)
      throws IOException {
    return LocalServers.find(environment, folder).only();
  }

  /**
   * Writes the file. Commands find the server as long as the result is open, also if the data
   * folder cannot be reached any more.
   *
   * @param configured the data folder that the configuration names, which the server may not use
   */
  public FileChannel publish(Path configured) throws IOException {
    var file = data.resolve(FILE);
    Folders.writePrivately(file, text(configured));
    return FileChannel.open(file, StandardOpenOption.READ);
  }

  /** Returns what {@link #publish} writes, including the secret key. */
  public String text(Path configured) {
    var lines = new LinkedHashMap<String, Object>();
    lines.put(CONFIGURED, configured.toAbsolutePath().normalize());
    lines.put("data", data);
    lines.put("store", store);
    lines.put("admin", admin);
    lines.put("endpoint", endpoint);
    lines.put("access-key", key.accessKeyId());
    lines.put("secret-key", key.secret());
    lines.put("root-key", rootKey);
    var text = new StringBuilder();
    lines.forEach((name, value) -> text.append(name + SEPARATOR + value + "\n"));
    return text.toString();
  }

  /** Returns true if the configuration of the server with this file names a data folder. */
  static boolean isConfiguredWith(Path file, Path folder) throws IOException {
    return Files.readAllLines(file).contains(CONFIGURED + SEPARATOR + folder);
  }

  /** Reads the file of a server. */
  public static LocalServer read(Path file) throws IOException {
    try {
      return parse(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
    } catch (IllegalArgumentException damaged) {
      throw new IOException(
          file + ": " + Failures.describe(damaged) + "; restart the server, which writes it again",
          damaged);
    }
  }

  private static LocalServer parse(String text) {
    var lines = new LinkedHashMap<String, String>();
    for (var line : text.lines().toList()) {
      int separator = line.indexOf(SEPARATOR);
      if (separator > 0) {
        lines.put(line.substring(0, separator), line.substring(separator + 1));
      }
    }
    return new LocalServer(
        Path.of(value(lines, "data")),
        UUID.fromString(value(lines, "store")),
        URI.create(value(lines, "admin")),
        URI.create(value(lines, "endpoint")),
        new ClientKey(value(lines, "access-key"), value(lines, "secret-key"), Optional.empty()),
        Path.of(value(lines, "root-key")));
  }

  private static String value(Map<String, String> lines, String name) {
    return Optional.ofNullable(lines.get(name))
        .orElseThrow(
            () -> new IllegalArgumentException("found no line '" + name + "', expected one"));
  }
}
