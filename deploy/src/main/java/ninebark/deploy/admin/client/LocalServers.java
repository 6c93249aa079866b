package ninebark.deploy.admin.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import ninebark.deploy.setup.plan.DataFolder;

/**
 * The running servers on this machine that a user may administer: their own, and for root also
 * those of services.
 *
 * <p>They are found by the file that each keeps open, see {@link LocalServer}. So a killed server
 * leaves nothing behind, and a process cannot pretend to be the server of another user.
 *
 * @param found in the order of their addresses
 * @param damaged the files of further servers, which cannot be read or understood
 * @param others users whose servers this user may not administer, or must name
 * @param isRoot true if the command runs as root
 */
record LocalServers(
    List<LocalServer> found, List<Path> damaged, List<String> others, boolean isRoot) {
  private static final Path PROCESSES = Path.of("/proc");
  private static final String USER = "unix:uid";

  /** The option of the store that the launcher runs for a moment, to record a cache of classes. */
  private static final String TEMPORARY = "-Dninebark.temporary=true";

  /** The lowest number of a person's account on Linux. Only root creates accounts of services. */
  private static final int FIRST_PERSON = 1000;

  /**
   * Looks for servers.
   *
   * @param environment of this process
   * @param folder the data folder that an option names; empty for all
   */
  static LocalServers find(Map<String, String> environment, Optional<Path> folder)
      throws IOException {
    return Files.exists(PROCESSES.resolve("self/fd"))
        ? find(PROCESSES, environment, folder)
        : read(folder.orElse(Path.of("data")));
  }

  /** Returns the server of a data folder, on systems that do not show the files of a process. */
  private static LocalServers read(Path folder) throws IOException {
    var file = folder.resolve(LocalServer.FILE);
    return new LocalServers(
        Files.isReadable(file) ? List.of(LocalServer.read(file)) : List.of(),
        List.of(),
        List.of(),
        false);
  }

  /**
   * @param processes a folder such as {@code /proc}
   */
  static LocalServers find(Path processes, Map<String, String> environment, Optional<Path> folder)
      throws IOException {
    var self = processes.resolve("self");
    int user = user(self);
    var network = network(self);
    var found = new ArrayList<LocalServer>();
    var damaged = new TreeSet<Path>();
    var others = new TreeSet<String>();
    var named = folder.map(one -> one.toAbsolutePath().normalize());
    for (var process : javaProcesses(processes)) {
      if (named.isEmpty() && commandLine(process).contains(TEMPORARY)) {
        continue;
      }
      try {
        int owner = user(process);
        // Root must not send its data to a server that any user has started.
        boolean isTrusted =
            owner == user
                || (user == 0
                    && (owner < FIRST_PERSON
                        || Integer.toString(owner).equals(environment.get("SUDO_UID"))
                        || folder.isPresent()));
        if (!isTrusted) {
          if (isServer(process)) {
            others.add(Files.getOwner(process).getName());
          }
        } else if (network(process).equals(network)) {
          for (var file : openFiles(process, owner)) {
            try {
              readIfNamed(file, named).ifPresent(found::add);
            } catch (IOException _) {
              damagedIfNamed(file, named).ifPresent(damaged::add);
            }
          }
        }
      } catch (IOException unreadable) {
        // The process has ended, or it has more rights than this process.
        if (isServer(process)) {
          others.add("root");
        }
      }
    }
    found.sort(Comparator.comparing(server -> server.admin().toString()));
    return new LocalServers(
        List.copyOf(found), List.copyOf(damaged), List.copyOf(others), user == 0);
  }

  /** Returns the server of an open file, unless an option names another data folder. */
  private static Optional<LocalServer> readIfNamed(Path file, Optional<Path> named)
      throws IOException {
    var server = LocalServer.read(file);
    boolean isMeant =
        named.isEmpty()
            || isSame(server.data(), named.get())
            || LocalServer.isConfiguredWith(file, named.get());
    return isMeant ? Optional.of(server) : Optional.empty();
  }

  /** Returns the path of an unreadable open file, unless an option names another data folder. */
  private static Optional<Path> damagedIfNamed(Path file, Optional<Path> named) throws IOException {
    // A file with a longer name is still being written by a server that starts.
    return Optional.of(Files.readSymbolicLink(file))
        .filter(path -> path.endsWith(LocalServer.FILE))
        .filter(path -> named.isEmpty() || isSame(path, named.get().resolve(LocalServer.FILE)));
  }

  /**
   * Returns the data folders of the members of clusters that run as this user, and for root also as
   * a service. Each process keeps the lock of its folder open.
   */
  static List<Path> memberFolders() throws IOException {
    if (!Files.exists(PROCESSES.resolve("self/fd"))) {
      return List.of();
    }
    int user = user(PROCESSES.resolve("self"));
    var folders = new TreeSet<Path>();
    for (var process : javaProcesses(PROCESSES)) {
      try (var files = Files.list(process.resolve("fd"))) {
        int owner = user(process);
        if ((owner == user || (user == 0 && owner < FIRST_PERSON))
            && network(process).equals(network(PROCESSES.resolve("self")))) {
          files.flatMap(file -> memberFolder(file).stream()).forEach(folders::add);
        }
      } catch (IOException | UncheckedIOException unreadable) {
        // The process has ended, or it has more rights than this process.
      }
    }
    return List.copyOf(folders);
  }

  private static Optional<Path> memberFolder(Path openFile) {
    try {
      return Optional.of(Files.readSymbolicLink(openFile))
          .filter(file -> file.endsWith(DataFolder.LOCK))
          .map(Path::getParent)
          .filter(folder -> Files.exists(folder.resolve(DataFolder.MEMBERSHIP)));
    } catch (IOException closed) {
      return Optional.empty();
    }
  }

  private static List<Path> javaProcesses(Path processes) throws IOException {
    try (var all = Files.list(processes)) {
      return all.filter(process -> Character.isDigit(process.getFileName().toString().charAt(0)))
          .filter(process -> text(process.resolve("comm")).strip().equals("java"))
          .toList();
    }
  }

  /** Returns true if the command line is that of a server. All users can read it. */
  private static boolean isServer(Path process) {
    var words = commandLine(process);
    return words.contains("server")
        && words.stream().anyMatch(word -> word.endsWith("ninebark.jar"));
  }

  private static List<String> commandLine(Path process) {
    return List.of(text(process.resolve("cmdline")).split("\0"));
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException ended) {
      return "";
    }
  }

  private static int user(Path process) throws IOException {
    return (int) Files.getAttribute(process, USER);
  }

  /**
   * Returns the network of a process. The addresses of others, as in containers, mean nothing here.
   */
  private static String network(Path process) throws IOException {
    return Files.readSymbolicLink(process.resolve("ns/net")).toString();
  }

  /** Returns the open files in which the servers of a process describe themselves. */
  private static List<Path> openFiles(Path process, int owner) throws IOException {
    try (var files = Files.list(process.resolve("fd"))) {
      return files.filter(file -> isDescription(file, owner)).toList();
    }
  }

  private static boolean isDescription(Path file, int owner) {
    try {
      // The name of a deleted file has an addition. With the file of another user's server, a
      // process could make root sign requests for that server.
      return String.valueOf(Files.readSymbolicLink(file).getFileName()).startsWith(LocalServer.FILE)
          && Files.isRegularFile(file)
          && Files.getAttribute(file, USER).equals(owner);
    } catch (IOException closed) {
      return false;
    }
  }

  private static boolean isSame(Path one, Path other) {
    try {
      return one.equals(other) || Files.isSameFile(one, other);
    } catch (IOException missing) {
      return false;
    }
  }

  /**
   * Returns the server that a command means.
   *
   * @throws IOException if there are several, or if the file of one is damaged
   */
  Optional<LocalServer> only() throws IOException {
    // To go on with the other servers could send the command to the wrong store.
    if (!damaged.isEmpty()) {
      throw new IOException(damage().orElseThrow());
    }
    if (found.stream().map(LocalServer::store).distinct().count() > 1) {
      throw new IOException(
          "found "
              + found.size()
              + " servers on this machine, expected one; name its data folder:"
              + found.stream()
                  .map(server ->
                      "\n  --data %s   (%s)"
                          .formatted(server.data(), server.endpoint().getAuthority()))
                  .collect(Collectors.joining()));
    }
    return found.stream().findFirst();
  }

  /** Returns the server for an address that none listens at, and so may be that of a proxy. */
  Optional<LocalServer> behindProxy() {
    return found.stream().findFirst().filter(_ -> found.size() == 1 && damaged.isEmpty());
  }

  /** Names a damaged file and its remedy; empty if there is none. */
  Optional<String> damage() {
    return damaged.stream()
        .findFirst()
        .map(file ->
            file
                + ": the file is damaged, so commands cannot reach its server; if the server has"
                + " not repaired it in a minute, restart the server");
  }

  /** Returns the way to the servers of other users; empty if there are none. */
  Optional<String> hint() {
    return others.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the server on this machine belongs to the user "
                + String.join(", ", others)
                + (isRoot ? ": name its data folder with --data" : ": run this command with sudo"));
  }
}
