package ninebark.lifecycle.backup;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.ObjectInfo;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;

/** Reads the current objects of an archive as plain files, without a store. Threads: one. */
public final class ArchiveFiles {
  private final Archive archive;
  private final RestoreScope scope;
  private final Consumer<String> problems;
  private final Manifest manifest;
  private final StoreSettings settings;
  private final Map<String, byte[]> kmsSecrets;

  /** The newest version of a key, with the blobs of all its parts. */
  public record CurrentObject(String bucket, ObjectInfo info, List<Blob> blobs) {
    public String name() {
      return bucket + "/" + info.key();
    }
  }

  /**
   * @param kmsSecretsIn finds the secrets of KMS keys, by their ARNs, in the documents of the
   *     archive's identities
   */
  public ArchiveFiles(
      Archive archive,
      RestoreScope scope,
      Function<Map<String, String>, Map<String, byte[]>> kmsSecretsIn,
      Consumer<String> notes,
      Consumer<String> problems)
      throws IOException {
    this.archive = archive;
    this.scope = scope;
    this.problems = problems;
    manifest = scope.find(archive, Optional.empty(), notes, problems);
    var saved = SavedSettings.read(archive, manifest, problems);
    settings = saved.settings();
    kmsSecrets = kmsSecretsIn.apply(saved.kmsKeySource());
  }

  public Instant time() {
    return manifest.time();
  }

  public void forEach(Consumer<CurrentObject> visitor) throws IOException {
    var catalog = new Catalog(archive, manifest.runs(), problems);
    for (var each : scope.select(settings)) {
      catalog.select(each.bucket().id(), scope.prefix());
      while (catalog.peek().isPresent()) {
        nextKey(each.bucket().name().value(), catalog).ifPresent(visitor);
      }
    }
  }

  private Optional<CurrentObject> nextKey(String bucket, Catalog catalog) throws IOException {
    var key = catalog.peek().orElseThrow().key();
    Optional<CurrentObject> newest = Optional.empty();
    while (catalog.peek().filter(entry -> entry.key().equals(key)).isPresent()) {
      switch (catalog.next().orElseThrow().item()) {
        case Item.Version(var info, var blobs) ->
            newest = Optional.of(new CurrentObject(bucket, info, new ArrayList<>(blobs)));
        case Item.Part part ->
            newest
                .filter(object -> object.info.version().equals(part.version()))
                .ifPresent(object -> object.blobs.addAll(part.blobs()));
        case Item.Marker _, Item.Removed _ -> newest = Optional.empty();
        case Item.Unreadable _ -> {
          problems.accept(bucket + "/" + key.key() + ": the store could not read a version");
          newest = Optional.empty();
        }
        case Item.Annotation _, Item.Piece _ -> {}
      }
    }
    return newest;
  }

  /**
   * Writes an object below a folder, and replaces no file. Returns false after reporting a failure.
   */
  public boolean extract(CurrentObject object, Path folder) {
    try {
      save(folder, object.name(), object.info, out -> decode(object, out));
      return true;
    } catch (IOException | InvalidPathException failure) {
      problems.accept(object.name() + ": not extracted: " + Failures.describe(failure));
      return false;
    }
  }

  /**
   * Adds a percent sign to names that would leave their folder, and to folders with the name of a
   * file.
   */
  private static Path pathOf(Path folder, String name) throws IOException {
    var path = folder;
    for (var segment : name.split("/", -1)) {
      if (!path.equals(folder) && Files.isRegularFile(path)) {
        path = path.resolveSibling(path.getFileName() + "%");
      }
      path = path.resolve(Texts.consistsOf(segment, 0, 2, c -> c == '.') ? segment + "%" : segment);
      if (Files.isSymbolicLink(path)) {
        throw new IOException(path + ": is a symbolic link");
      }
    }
    return path;
  }

  private void decode(CurrentObject object, OutputStream out) throws IOException {
    var cipher = cipherOf(object.info);
    for (var blob : object.blobs) {
      out.write(blob.decode(cipher, archive.read(blob.range())));
    }
  }

  /** The bytes of an object. */
  public interface Body {
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * Writes an object to a file below a folder. It never replaces a file, or leaves a part of one.
   */
  public static void save(Path folder, String name, ObjectInfo info, Body body) throws IOException {
    var file = pathOf(folder, name);
    if (name.endsWith("/") && info.length() == 0) {
      Files.createDirectories(file.getParent());
      return;
    }
    var partial = Files.createTempFile(Files.createDirectories(file.getParent()), ".ninebark-", "");
    try {
      try (var out = Files.newOutputStream(partial)) {
        body.writeTo(out);
      }
      if (Files.size(partial) != info.length()) {
        throw new IOException("the backup lacks a part");
      }
      if (Files.notExists(file)) {
        Files.move(Files.setLastModifiedTime(partial, FileTime.from(info.lastModified())), file);
      } else if (Files.mismatch(partial, file) >= 0) {
        throw new IOException(file + ": exists with other bytes");
      }
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private DataCipher cipherOf(ObjectInfo info) throws IOException {
    if (EncryptionHeaders.among(info.headers()).isEmpty()) {
      return archive.cipher();
    }
    var arn =
        EncryptionHeaders.kmsKey(info.headers())
            .orElseThrow(() ->
                new IOException(
                    "only its client has its key (SSE-C); 'ninebark backup restore' brings it back"));
    return archive
        .cipher()
        .with(
            Optional.ofNullable(kmsSecrets.get(arn))
                .orElseThrow(() -> new IOException("its KMS key was destroyed, or is lost")));
  }
}
