package ninebark.gateway.remote.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.gateway.client.KeyListing;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.WrongKeyException;

/**
 * A folder in a bucket of another store, which contains the backup of this store:
 *
 * <ul>
 *   <li>{@code .ninebark/store}: the id of this store
 *   <li>{@code .ninebark/users}: all identities, always encrypted
 *   <li>{@code .ninebark/buckets/NAME}: a {@link BucketDescription}
 *   <li>{@code NAME/KEY}: the objects of each bucket, see {@link KeptVersion}
 * </ul>
 *
 * <p>Threads: safe.
 *
 * @param folder beginning of all keys; empty or with a slash at the end
 * @param cipher has the root key; empty if it is not known
 */
public record BackupFolder(
    S3Client store, String bucket, String folder, Optional<DataCipher> cipher) {
  /** Beginning of what is no object. */
  static final String OWN = ".ninebark/";

  private static final String STORE = OWN + "store";
  private static final String USERS = OWN + "users";
  private static final String BUCKETS = OWN + "buckets/";
  private static final int NOT_FOUND = 404;

  /**
   * Reserves the folder for a store.
   *
   * @throws IOException if it has the backup of another store
   */
  void reserve(UUID id) throws IOException, InterruptedException {
    var found = read(STORE).map(text -> new String(text, StandardCharsets.UTF_8));
    if (found.isEmpty()) {
      write(STORE, id.toString().getBytes(StandardCharsets.UTF_8), false);
    } else if (!found.get().equals(id.toString())) {
      throw new IOException(
          "%s/%s has the backup of another store: name another folder, such as %1$s/%2$sNEW"
              .formatted(bucket, folder));
    }
  }

  /** Writes the archive of all identities. */
  void writeUsers(byte[] archive) throws IOException, InterruptedException {
    write(USERS, archive, true);
  }

  /**
   * @throws IOException if the archive is not encrypted: only this store can encrypt it, and others
   *     must not be able to add a user
   */
  Optional<byte[]> readUsers() throws IOException, InterruptedException {
    return read(USERS, true);
  }

  void write(BucketDescription description, boolean isEncrypted)
      throws IOException, InterruptedException {
    write(
        BUCKETS + description.name(),
        AdminJson.write(description).getBytes(StandardCharsets.UTF_8),
        isEncrypted);
  }

  String descriptionKey(String name) {
    return folder + BUCKETS + name;
  }

  Optional<BucketDescription> describe(String name) throws IOException, InterruptedException {
    return read(BUCKETS + name)
        .map(
            text ->
                AdminJson.read(new String(text, StandardCharsets.UTF_8), BucketDescription.class));
  }

  /** Returns the names of all buckets in the backup. */
  List<String> buckets() throws IOException, InterruptedException {
    var names = new ArrayList<String>();
    var listing = new KeyListing(store, bucket, folder + BUCKETS, false);
    for (var key = listing.nextKey(); !key.isEmpty(); key = listing.nextKey()) {
      names.add(key.getFirst().key().substring((folder + BUCKETS).length()));
    }
    return names;
  }

  private void write(String name, byte[] content, boolean isEncrypted)
      throws IOException, InterruptedException {
    var encryption = isEncrypted ? Optional.of(BackupCipher.newId()) : Optional.<String>empty();
    var body =
        encryption.isPresent()
            ? ownCipher(name, encryption.get())
                .encrypt(new ByteArrayInputStream(content), 0, content.length, content.length)
                .readAllBytes()
            : content;
    var version =
        new ListedVersion(name, ListedVersion.NO_ID, false, "-", content.length, Instant.now(), "");
    var _ =
        store.send(
            "PUT",
            S3Client.path(bucket, folder + name),
            KeptVersion.headers(version, Headers.EMPTY, encryption),
            () -> BodyPublishers.ofByteArray(body),
            BodyHandlers.discarding());
  }

  private Optional<byte[]> read(String name) throws IOException, InterruptedException {
    return read(name, false);
  }

  private Optional<byte[]> read(String name, boolean mustBeEncrypted)
      throws IOException, InterruptedException {
    S3Client.Response<byte[]> found;
    try {
      found =
          store.send(
              "GET",
              S3Client.path(bucket, folder + name),
              Headers.EMPTY,
              BodyHandlers.ofByteArray());
    } catch (S3Client.RequestRefusedException missing) {
      if (missing.status() == NOT_FOUND) {
        return Optional.empty();
      }
      throw missing;
    }
    var version = new ListedVersion(name, ListedVersion.NO_ID, false, "", 0, Instant.EPOCH, "");
    var kept = KeptVersion.of(version, found);
    if (kept.encryption().isEmpty()) {
      if (mustBeEncrypted) {
        throw new IOException(
            "%s%s in the backup: is not encrypted, so another than this store has written it"
                .formatted(folder, name));
      }
      return Optional.of(found.body());
    }
    long bytes = BackupCipher.plainLength(found.body().length);
    try {
      return Optional.of(
          ownCipher(name, kept.encryption().get())
              .decrypt(new ByteArrayInputStream(found.body()), 0, bytes, bytes)
              .readAllBytes());
    } catch (WrongKeyException wrong) {
      throw new IOException("the backup was encrypted with another root key", wrong);
    }
  }

  /**
   * Returns the cipher of an object.
   *
   * @throws IOException if the root key is not known
   */
  BackupCipher cipher(String id) throws IOException {
    return new BackupCipher(rootKey(), id);
  }

  /**
   * Returns the cipher of a file that is no object. It depends on the name, so an encrypted object,
   * which a user may have written, cannot take the place of the users.
   */
  private BackupCipher ownCipher(String name, String id) throws IOException {
    return new BackupCipher(rootKey().with(name.getBytes(StandardCharsets.UTF_8)), id);
  }

  private DataCipher rootKey() throws IOException {
    return cipher.orElseThrow(
        () ->
            new IOException(
                "the backup is encrypted: expected --key with the copy of the root key that"
                    + " 'ninebark keys backup' made"));
  }
}
