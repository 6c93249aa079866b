package ninebark.deploy.setup.credentials;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.client.KeyService;
import ninebark.gateway.client.KeyServiceConfig;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.file.Folders;

/**
 * The place of the key from which all keys of a store are derived: of object data, index snapshots,
 * and the secrets of users. All processes that read data need the same one. It comes from the
 * environment, or from a file that the first start creates. Each version has 64 hexadecimal digits;
 * the newest one is the last. In the file each has a line, in the environment they are separated by
 * commas. A key service can encrypt the file; then its text is {@code encrypted CIPHERTEXT}.
 *
 * @param file beside the root credentials
 * @param service encrypts the file, if there is one
 */
public record RootKey(Map<String, String> environment, Path file, Optional<KeyService> service) {
  public static final String FILE = "root.key";
  public static final String VARIABLE = "NINEBARK_ROOT_KEY";

  private static final String ENCRYPTED = "encrypted ";
  private static final Pattern VERSION =
      Pattern.compile("[0-9a-f]{" + 2 * RootKeys.KEY_BYTES + "}");

  /** Work after a rotation has changed the file. It is retried if it fails. */
  public interface AfterSave {
    void run() throws IOException;
  }

  /** Creates the place of the key of a process. */
  public static RootKey of(
      Map<String, String> environment, Path file, Optional<KeyServiceConfig> config)
      throws IOException {
    return new RootKey(
        environment,
        file,
        config.isPresent()
            ? Optional.of(new KeyService(config.get(), environment))
            : Optional.empty());
  }

  /** Returns true if the environment has the key instead of the file. */
  public boolean isInEnvironment() {
    return !environment.getOrDefault(VARIABLE, "").isEmpty();
  }

  /**
   * Returns the key; the first start creates it.
   *
   * @param afterSave runs when a rotation has changed the file
   */
  public RootKeys obtain(AfterSave afterSave) throws IOException {
    if (isInEnvironment()) {
      return new RootKeys(
          VARIABLE,
          parse(environment.get(VARIABLE), VARIABLE),
          _ -> {
            throw new IOException(VARIABLE + " lacks the newest version of the root key");
          });
    }
    if (Files.notExists(file)) {
      save(List.of(RootKeys.Version.random()));
    }
    var found = read();
    if (service.isPresent() && !isEncrypted(PrivateFile.read(file))) {
      save(found);
    }
    return new RootKeys(
        file.toString(),
        found,
        versions -> {
          save(versions);
          afterSave.run();
        });
  }

  /**
   * Returns the existing key.
   *
   * @param afterSave as for {@link #obtain}
   * @throws IOException if there is none
   */
  public RootKeys require(AfterSave afterSave) throws IOException {
    if (!isInEnvironment() && Files.notExists(file)) {
      throw new IOException(
          "the root key of this store is missing: copy "
              + file
              + " from its backup or from a gateway, or set "
              + VARIABLE);
    }
    return obtain(afterSave);
  }

  /** Returns true if no file has the key as plain text. */
  public boolean isProtected() {
    return isInEnvironment() || service.isPresent();
  }

  /**
   * Saves the key of the cluster that this machine joins.
   *
   * @param versions in hexadecimal, oldest first
   * @param hasBackup true if the operator has a copy of them
   */
  public void receive(List<String> versions, boolean hasBackup) throws IOException {
    if (!isInEnvironment()) {
      save(parse(String.join(",", versions), "the cluster"));
      if (hasBackup) {
        Folders.writePrivately(note(), digest(PrivateFile.read(file)));
      }
    }
  }

  /** Returns the loop that verifies the key service, if there is one. */
  public Optional<KeyServiceMonitor> monitor(RootKeys keys, InstantSource clock) {
    return service
        .filter(_ -> !isInEnvironment())
        .map(each -> new KeyServiceMonitor(this, keys, each.config().longestOutage(), clock));
  }

  /** Reads the versions in the file. */
  List<RootKeys.Version> read() throws IOException {
    return decode(PrivateFile.read(file));
  }

  private List<RootKeys.Version> decode(String text) throws IOException {
    if (!isEncrypted(text)) {
      return parse(text, file.toString());
    }
    if (service.isEmpty()) {
      throw new IOException(
          file + ": is encrypted by a key service, expected 'key-service' in the configuration");
    }
    return parse(
        service.get().decrypt(text.substring(ENCRYPTED.length()).strip()), "the key service");
  }

  private static boolean isEncrypted(String text) {
    return text.startsWith(ENCRYPTED);
  }

  private void save(List<RootKeys.Version> versions) throws IOException {
    Folders.writePrivately(file, textOfFile(versions));
  }

  private String textOfFile(List<RootKeys.Version> versions) throws IOException {
    var text = text(versions);
    return service.isPresent() ? ENCRYPTED + service.get().encrypt(text) + "\n" : text;
  }

  /** Returns the text of the file, after repairing a file that lacks a version which is in use. */
  public String repair(RootKeys inUse) throws IOException {
    var found = PrivateFile.readIfPossible(file);
    if (found.isPresent() && hasAll(found.get(), inUse)) {
      return found.get();
    }
    var text = textOfFile(inUse.versions());
    PrivateFile.repair(file, text);
    return text;
  }

  private boolean hasAll(String text, RootKeys inUse) {
    try {
      return isEncrypted(text) == service.isPresent()
          && text(decode(text)).equals(text(inUse.versions()));
    } catch (IOException damaged) {
      return false;
    }
  }

  private static String text(List<RootKeys.Version> versions) {
    return versions.stream()
        .map(version -> HexFormat.of().formatHex(version.key()) + "\n")
        .collect(Collectors.joining());
  }

  /**
   * Copies the key to a file elsewhere, and notes in a file beside the key that a copy exists. The
   * copy is not encrypted, so it helps also after the loss of the key service.
   *
   * @throws IOException if the file exists already, and is not this copy
   */
  public void backUp(Path copy) throws IOException {
    requireOutsideDisks(copy);
    var text = text(read());
    if (Files.notExists(copy)) {
      Folders.writePrivately(copy, text);
    }
    // On the file system of a USB stick, others may be able to read the copy.
    if (!Files.readString(copy).equals(text)) {
      throw new IOException(copy + ": found another file, expected a new name");
    }
    Folders.writePrivately(note(), digest(PrivateFile.read(file)));
    // The server must be able to read the note, although root made the copy.
    var owner = Files.getOwner(file);
    if (!Files.getOwner(note()).equals(owner)) {
      Files.setOwner(note(), owner);
    }
  }

  private static void requireOutsideDisks(Path copy) throws IOException {
    for (var folder = copy.toAbsolutePath().normalize().getParent();
        folder != null;
        folder = folder.getParent()) {
      if (Files.isRegularFile(folder.resolve("identity"))
          && Files.isDirectory(folder.resolve("containers"))) {
        throw new IOException(
            "%s: lies on the store's disk %s, so it would be lost or given away with that drive; choose a place outside the store"
                .formatted(copy, folder));
      }
    }
  }

  /** Returns the key file of a folder, and the files in which its earlier texts were set aside. */
  public static List<Path> filesIn(Path folder) throws IOException {
    return Folders.list(folder).stream()
        .filter(one ->
            one.endsWith(FILE) || one.getFileName().toString().startsWith(FILE + ".damaged-"))
        .sorted()
        .toList();
  }

  /** Reads a {@linkplain #backUp copy}, whose file system may have no permissions. */
  public static RootKeys readCopy(Path copy) throws IOException {
    return new RootKeys(copy.toString(), parse(Files.readString(copy), copy.toString()), _ -> {});
  }

  /**
   * Returns true if all versions that were in use before this call were copied elsewhere, or come
   * from elsewhere.
   */
  public boolean hasBackup(RootKeys inUse) throws IOException {
    // The note describes the file, which lacks a new version until that is saved.
    return inUse.save()
        && (isInEnvironment()
            || (Files.exists(note())
                && Files.readString(note()).equals(digest(PrivateFile.read(file)))));
  }

  private Path note() {
    return file.resolveSibling(file.getFileName() + ".saved");
  }

  /** Returns a text that shows whether the key is still the same. */
  private static String digest(String text) {
    return Sha256.hex(text.getBytes(StandardCharsets.US_ASCII)) + "\n";
  }

  private static List<RootKeys.Version> parse(String text, String source) throws IOException {
    var versions = Arrays.asList(Pattern.compile("[\\s,]+").split(text.strip()));
    if (!versions.stream().allMatch(version -> VERSION.matcher(version).matches())) {
      throw new IOException(source + ": expected a root key of 64 hexadecimal digits");
    }
    return versions.stream()
        .map(version -> new RootKeys.Version(HexFormat.of().parseHex(version)))
        .toList();
  }
}
