package ninebark.deploy.setup.minio;

import com.google.re2j.Pattern;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.failure.ConfigException;

/**
 * The folders that a command line names as MinIO's does: one by one, or by patterns such as {@code
 * /mnt/d{1...4}}.
 */
public final class DriveArguments {
  private static final String SOURCE = "folders of the server";
  private static final String HINT = "expected a range such as {1...4}, {01...16} or {a...d}";

  /** More than any machine has, so that a mistyped range is refused before it fills the memory. */
  private static final int MAX_FOLDERS = 1024;

  private static final Pattern RANGE =
      Pattern.compile("\\{([0-9a-f]{1,8})\\.\\.\\.([0-9a-f]{1,8})}");

  private DriveArguments() {}

  /**
   * Returns the folders of this machine that the arguments name.
   *
   * @throws ConfigException if there is a broken pattern, or the address of a machine; the message
   *     has the command that names the same drives
   */
  public static List<Path> folders(List<String> arguments) throws ConfigException {
    if (arguments.stream().anyMatch(argument -> argument.contains("://"))) {
      throw new ConfigException(SOURCE, List.of(explainAddresses(arguments)));
    }
    return expand(arguments).stream().map(Path::of).toList();
  }

  private static List<String> expand(List<String> arguments) throws ConfigException {
    var all = new ArrayList<String>();
    for (var argument : arguments) {
      expand(argument, argument, all);
    }
    return all;
  }

  /** Adds the texts that a pattern stands for; the first range changes slowest. */
  private static void expand(String pattern, String argument, List<String> all)
      throws ConfigException {
    var range = RANGE.matcher(pattern);
    if (!range.find()) {
      if (pattern.contains("{") || pattern.contains("}") || pattern.contains("...")) {
        throw refused(argument, HINT);
      }
      if (pattern.isEmpty()) {
        throw refused(argument, "expected a folder");
      }
      if (all.size() >= MAX_FOLDERS) {
        throw refused(argument, "expected at most " + MAX_FOLDERS + " folders");
      }
      all.add(pattern);
      return;
    }
    var first = range.group(1);
    var last = range.group(2);
    int radix = (first + last).chars().allMatch(Character::isDigit) ? 10 : 16;
    long from = Long.parseLong(first, radix);
    long to = Long.parseLong(last, radix);
    if (from > to) {
      throw refused(argument, HINT);
    }
    // With a leading zero, all numbers have the digits of the last one.
    boolean isPadded = (first.length() > 1 && first.startsWith("0")) || last.startsWith("0");
    for (long number = from; number <= to; number++) {
      var text = radix == 10 ? Long.toString(number) : Long.toHexString(number);
      var zeros = isPadded ? "0".repeat(Math.max(0, last.length() - text.length())) : "";
      expand(
          pattern.substring(0, range.start()) + zeros + text + pattern.substring(range.end()),
          argument,
          all);
    }
  }

  private static ConfigException refused(String argument, String expected) {
    return new ConfigException(SOURCE, List.of("'" + argument + "': " + expected));
  }

  /** Returns what to write instead of the addresses with which MinIO names drives. */
  private static String explainAddresses(List<String> arguments) throws ConfigException {
    var hosts = new LinkedHashSet<String>();
    var folders = new LinkedHashSet<String>();
    for (var address : expand(arguments)) {
      var uri = parse(address);
      if (uri.isEmpty()) {
        throw refused(address, "expected a folder of this machine");
      }
      hosts.add(uri.get().getHost());
      folders.add(uri.get().getPath());
    }
    return hosts.size() == 1
        ? "found the address of a machine, expected folders of this machine: ninebark server "
            + String.join(" ", folders)
        : explainCluster(List.copyOf(hosts), List.copyOf(folders));
  }

  private static Optional<URI> parse(String address) {
    try {
      return Optional.of(URI.create(address))
          .filter(uri -> uri.getHost() != null && uri.getPath() != null)
          .filter(uri -> uri.getPath().length() > 1);
    } catch (IllegalArgumentException invalid) {
      return Optional.empty();
    }
  }

  private static String explainCluster(List<String> hosts, List<String> folders) {
    var drives = String.join(" ", folders);
    return """
    found %d machines, which are a cluster. In Ninebark, each machine names only its own drives.
      On each machine, set these variables:
        NINEBARK_PEERS=%s
        NINEBARK_CLUSTER_ADDRESS=%s (on each machine, its own name from that list)
        NINEBARK_CLUSTER_SECRET=... (the same on all machines, from 'openssl rand -hex 32')
      Then run there, with empty drives: ninebark server %s
      Or start one server, and add the others with 'ninebark node invite'. A cluster needs three
      machines to survive the failure of one. See deploy/docs/operations/GROW.md.\
    """
        .formatted(hosts.size(), String.join(",", hosts), hosts.getFirst(), drives);
  }
}
