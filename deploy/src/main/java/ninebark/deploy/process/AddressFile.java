package ninebark.deploy.process;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.LocalServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file from which the health check of an image learns the server's ports, wherever they were
 * configured. It has the lines {@code admin=URL} and, for a gateway, {@code endpoint=URL}.
 */
public final class AddressFile {
  private static final Logger LOG = LoggerFactory.getLogger(AddressFile.class);
  private static final String VARIABLE = "NINEBARK_ADDRESS_FILES";

  private AddressFile() {}

  /**
   * Writes the first of the files that the image names in {@code NINEBARK_ADDRESS_FILES}, separated
   * by spaces, whose folder is writable. A read-only container may have no {@code /tmp}.
   */
  public static void write(
      Map<String, String> environment,
      InetSocketAddress admin,
      Optional<InetSocketAddress> endpoint) {
    var names = environment.getOrDefault(VARIABLE, "");
    if (names.isBlank()) {
      return;
    }
    var text =
        "admin="
            + LocalServer.url(admin)
            + endpoint.map(address -> "\nendpoint=" + LocalServer.url(address)).orElse("")
            + "\n";
    for (var name : List.of(Pattern.compile(" +").split(names.strip()))) {
      try {
        Files.deleteIfExists(Path.of(name));
        Files.writeString(Path.of(name), text, StandardOpenOption.CREATE_NEW);
        return;
      } catch (IOException readOnly) {
        LOG.debug("{}: cannot be written", name, readOnly);
      }
    }
    LOG.warn("cannot write any of {}, so the image's health check asks the port 9001", names);
  }
}
