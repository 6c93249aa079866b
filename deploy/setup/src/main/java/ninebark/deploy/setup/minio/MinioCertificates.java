package ninebark.deploy.setup.minio;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import ninebark.gateway.http.ServerCertificates.PemFiles;
import ninebark.storagenode.failure.ConfigException;

/** Certificates in the folder that MinIO's option {@code --certs-dir} names. */
public final class MinioCertificates {
  private static final String CERTIFICATE = "public.crt";
  private static final String KEY = "private.key";

  /** Subfolder with the authorities that MinIO trusts as a client. */
  private static final String AUTHORITIES = "CAs";

  private MinioCertificates() {}

  /**
   * Returns the certificates of the folder and of its subfolders, each for other host names. There
   * may be none: scripts name the folder also for HTTP.
   *
   * @throws ConfigException if one of the files is there without the other
   */
  public static List<PemFiles> find(Path root) throws IOException, ConfigException {
    var found = new ArrayList<PemFiles>();
    if (!Files.isDirectory(root)) {
      return found;
    }
    add(root, found);
    try (var entries = Files.list(root)) {
      for (var folder : entries.filter(Files::isDirectory).sorted().toList()) {
        var name = folder.getFileName().toString();
        // Kubernetes keeps the files of a secret in such folders.
        if (!name.equals(AUTHORITIES) && !name.startsWith("..")) {
          add(folder, found);
        }
      }
    }
    return found;
  }

  private static void add(Path folder, List<PemFiles> found) throws ConfigException {
    var certificate = folder.resolve(CERTIFICATE);
    var key = folder.resolve(KEY);
    if (Files.exists(certificate) != Files.exists(key)) {
      throw new ConfigException(
          "--certs-dir",
          List.of(folder + ": found one file, expected both " + CERTIFICATE + " and " + KEY));
    }
    if (Files.exists(certificate)) {
      found.add(new PemFiles(certificate, key));
    }
  }
}
