package ninebark.deploy.security;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.Await;

/**
 * A real LDAP server, OpenLDAP's slapd, that accepts no password without TLS.
 *
 * @param certificate the server's certificate, which it signed itself
 */
record LdapServer(Process process, String ldaps, String ldap, Path certificate)
    implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  static boolean isInstalled() {
    return program().isPresent();
  }

  private static Optional<Path> program() {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
        .map(folder -> Path.of(folder, "slapd"))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /**
   * Starts a server for {@code dc=example,dc=org}.
   *
   * @param folder a new folder for its files
   * @param entries in LDIF
   */
  static LdapServer start(Path folder, String entries) throws Exception {
    var database = Files.createDirectories(folder.resolve("database"));
    var certificate = folder.resolve("certificate.pem");
    var key = folder.resolve("key.pem");
    createCertificate(folder.resolve("keys"), certificate, key);
    // The package may be unpacked in a folder instead of installed.
    var root = program().orElseThrow().toRealPath().resolve("../../..").normalize();
    var config = new StringBuilder();
    for (var schema : List.of("core", "cosine", "nis", "inetorgperson")) {
      config.append("include %s/etc/ldap/schema/%s.schema\n".formatted(root, schema));
    }
    config.append(
        """
        TLSCertificateFile %s
        TLSCertificateKeyFile %s
        security simple_bind=128
        database ldif
        suffix dc=example,dc=org
        directory %s
        access to attrs=userPassword by anonymous auth
        access to * by users read
        """
            .formatted(certificate, key, database));
    var file = Files.writeString(folder.resolve("slapd.conf"), config).toString();
    var ldif = Files.writeString(folder.resolve("entries.ldif"), entries).toString();
    var log = folder.resolve("log");
    if (launch(root, log, "-T", "add", "-f", file, "-l", ldif).waitFor() != 0) {
      throw new IOException(Files.readString(log));
    }
    var ports = FreePorts.find(2);
    var ldaps = "ldaps://localhost:" + ports.getFirst();
    var ldap = "ldap://localhost:" + ports.getLast();
    var process = launch(root, log, "-d", "stats", "-f", file, "-h", ldaps + " " + ldap);
    var server = new LdapServer(process, ldaps, ldap, certificate);
    try {
      Await.await(TIMEOUT, () -> !process.isAlive() || accepts(ports.getLast()));
      if (!process.isAlive()) {
        throw new IOException(Files.readString(log));
      }
      return server;
    } catch (IOException | AssertionError notReady) {
      server.close();
      throw notReady;
    }
  }

  /** Creates a certificate with an RSA key, because slapd cannot read EC keys that Java wrote. */
  private static void createCertificate(Path store, Path certificate, Path key) throws Exception {
    var password = "password";
    var keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keystore",
                store.toString(),
                "-storepass",
                password,
                "-alias",
                "ldap",
                "-keyalg",
                "RSA",
                "-keysize",
                "2048",
                "-dname",
                "CN=localhost",
                "-ext",
                "SAN=DNS:localhost")
            .inheritIO()
            .start();
    if (keytool.waitFor() != 0) {
      throw new IOException("keytool failed");
    }
    var keys = KeyStore.getInstance(store.toFile(), password.toCharArray());
    writePem(certificate, "CERTIFICATE", keys.getCertificate("ldap").getEncoded());
    writePem(key, "PRIVATE KEY", keys.getKey("ldap", password.toCharArray()).getEncoded());
  }

  private static void writePem(Path file, String type, byte[] bytes) throws IOException {
    var lines = Base64.getMimeEncoder().encodeToString(bytes);
    Files.writeString(
        file, "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(type, lines, type));
  }

  private static Process launch(Path root, Path log, String... arguments) throws IOException {
    var command = new ArrayList<>(List.of(root.resolve("usr/sbin/slapd").toString()));
    command.addAll(List.of(arguments));
    var builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    try (var libraries = Files.newDirectoryStream(root.resolve("usr/lib"), "*-linux-gnu")) {
      for (var folder : libraries) {
        builder.environment().merge("LD_LIBRARY_PATH", folder.toString(), (a, b) -> a + ":" + b);
      }
    }
    return builder.start();
  }

  private static boolean accepts(int port) {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
