package ninebark.metadata.mirror;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.metadata.mirror.Holding.Unreadable;
import ninebark.metadata.mirror.Quorum.Witness;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Damage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a {@link Holding}: {@code index-mirror/set} on a disk, or {@code index-mirrors} in
 * the data folder. Beside it lie the {@link Proposals}, with the suffix {@code .quorums}, and a
 * note with the suffix {@code .stopped}:
 *
 * <pre>
 * ninebark-index-stopped 1
 * set UUID
 * crc32c HEX
 * </pre>
 */
record SetFiles(Path set) {
  private static final Logger LOG = LoggerFactory.getLogger(SetFiles.class);
  private static final Pattern STOPPED =
      Pattern.compile("ninebark-index-stopped 1\nset ([0-9a-f-]{36})\n");

  static Path diskFolder(DiskLocation disk) {
    return Path.of(disk.drive().folder());
  }

  static Path mirrorFolder(DiskLocation disk) {
    return mirrorFolder(diskFolder(disk));
  }

  private static Path mirrorFolder(Path disk) {
    return disk.resolve("index-mirror");
  }

  static SetFiles on(DiskLocation disk) {
    return onFolder(diskFolder(disk));
  }

  static SetFiles onFolder(Path disk) {
    return new SetFiles(mirrorFolder(disk).resolve("set"));
  }

  /** Returns the files of a data folder, which survive the loss of the replica's folder alone. */
  static SetFiles beside(Path home) {
    return new SetFiles(home.resolveSibling(home.getFileName() + "-mirrors"));
  }

  /** Returns the set with which a replica has run last. */
  static Path ofReplica(Path home) {
    return home.resolve("mirrors");
  }

  Path proposals() {
    return set.resolveSibling(set.getFileName() + ".quorums");
  }

  private Path stopped() {
    return set.resolveSibling(set.getFileName() + ".stopped");
  }

  void noteStop(MirrorSet last) throws IOException {
    ChecksummedText.write(stopped(), "ninebark-index-stopped 1\nset " + last.id() + "\n");
  }

  Holding read(Witness witness, Optional<DiskId> disk) throws IOException {
    var found = readSet(set);
    var proposals = readProposals();
    var stopped =
        read(
            stopped(),
            () ->
                Optional.of(UUID.fromString(ChecksummedText.read(stopped(), 1, STOPPED).group(1))),
            Optional.<UUID>empty());
    var ofSet = found.isEmpty() ? Unreadable.SET : Unreadable.NOTHING;
    return new Holding(
        witness,
        disk,
        found.orElse(MirrorSet.NONE),
        proposals.orElse(Proposals.NONE),
        stopped.flatMap(id -> id),
        proposals.isEmpty() ? Unreadable.PROPOSALS : ofSet);
  }

  /** Returns {@link Proposals#NONE} if the file is missing, and nothing if it is unreadable. */
  Optional<Proposals> readProposals() throws IOException {
    return read(proposals(), () -> Proposals.read(proposals()), Proposals.NONE);
  }

  /** Returns {@link MirrorSet#NONE} if the file is missing, and nothing if it is unreadable. */
  static Optional<MirrorSet> readSet(Path file) throws IOException {
    return read(file, () -> MirrorSet.read(file), MirrorSet.NONE);
  }

  private static <T> Optional<T> read(Path file, Damage.Reading<T> reading, T missing)
      throws IOException {
    return Damage.readIfSound(
        () -> {
          try {
            return Files.notExists(file) ? missing : reading.read();
          } catch (NoSuchFileException _) {
            return missing;
          }
        },
        damage -> LOG.warn("{}: cannot be read: {}", file, Failures.describe(damage)));
  }
}
