package ninebark.deploy.process;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.stripe.StripeStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Initializes the classes that load a native library or open a file when they are first used.
 *
 * <p>The JVM never repeats the initialization of a class. If the first use met a moment without
 * file descriptors or temporary space, the class would fail until the process ends, although the
 * shortage is long over. RocksDB and Conscrypt are not listed, because each start uses them, and
 * neither are the libraries of Ratis, which the start of a member loads.
 */
final class Preloading {
  private static final Logger LOG = LoggerFactory.getLogger(Preloading.class);

  private static final String SNAPPY_FOLDER = "org.xerial.snappy.tempdir";

  /** Each class is followed by what it loads or opens. */
  private static final List<String> CLASSES =
      List.of(
          "org.xerial.snappy.Snappy", // Snappy, for inventories in Parquet
          "io.netty.handler.ssl.OpenSsl", // BoringSSL, for TLS
          "java.util.zip.Deflater", // libzip
          "java.net.NetworkInterface", // libnet
          "jdk.net.ExtendedSocketOptions", // libextnet
          "jdk.internal.foreign.SystemLookup", // libsyslookup
          "sun.nio.ch.Poller", // the descriptors with which virtual threads wait for sockets
          "sun.net.NetProperties", // net.properties
          "java.time.zone.ZoneRulesProvider", // tzdb.dat
          "sun.util.calendar.ZoneInfoFile",
          "javax.crypto.JceSecurity", // the policy files
          "sun.security.provider.NativePRNG", // /dev/urandom
          "sun.security.provider.SeedGenerator",
          "sun.security.util.UntrustedCertificates", // blocked.certs
          "sun.security.ssl.SSLContextImpl$DefaultManagersHolder"); // cacerts

  private Preloading() {}

  /** Loads everything. A server starts without what fails, because it may never need that. */
  static void run() {
    Crc.loadLibrary();
    StripeStore.loadLibrary();
    try {
      // Snappy deletes its unpacked library only at an orderly exit.
      var folder = Files.createTempDirectory("ninebark-snappy");
      System.setProperty(SNAPPY_FOLDER, folder.toString());
      initializeClasses();
      Folders.delete(folder);
    } catch (IOException unusable) {
      LOG.debug("without a temporary folder, only installed libraries are loaded", unusable);
      initializeClasses();
    }
  }

  private static void initializeClasses() {
    for (var name : CLASSES) {
      try {
        var _ = Class.forName(name);
      } catch (ClassNotFoundException | Error failure) {
        LOG.warn(
            "{} cannot be loaded, so the features that need it may fail until the next start",
            name,
            failure);
      }
    }
  }
}
