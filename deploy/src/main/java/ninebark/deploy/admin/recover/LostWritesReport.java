package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import ninebark.deploy.setup.text.Terminal;
import ninebark.lifecycle.backup.ArchiveFiles;
import ninebark.metadata.Bucket;
import ninebark.metadata.Content;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.metadata.recovery.LostWrites;
import ninebark.metadata.recovery.LostWrites.Difference;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.units.Amounts;

/**
 * Prints what the kept replicas of this machine have and the index lacks, and saves such objects as
 * files. They are not put back into the store, because clients may have written their keys since.
 * Threads: one.
 */
public final class LostWritesReport {
  private final Index index;
  private final Optional<Target> target;
  private final Consumer<String> out;

  /** Readers for the present cluster map and for the kept maps, which know other handoff disks. */
  private final List<Stripes> readers = new ArrayList<>();

  private long differenceCount;
  private long savedCount;
  private long problemCount;

  /** The folder for the objects, and the means to read them. */
  public record Target(Path folder, DataCipher cipher, Function<ClusterMap, Stripes> stripes) {}

  /**
   * @param out receives the lines to print
   */
  public LostWritesReport(Index index, Optional<Target> target, Consumer<String> out) {
    this.index = index;
    this.target = target;
    // Keys are from clients, and must not control the terminal.
    this.out = line -> out.accept(Terminal.printable(line));
  }

  /** Returns false if a replica could not be read, or an object could not be saved. */
  public boolean print(List<Path> folders, RocksMemory memory) throws IOException {
    var map = index.query(new Query.ReadClusterMap()).orElseThrow();
    addReader(map);
    // The root partition has the cluster's id. It comes first, because the others need its map.
    Predicate<Path> isRoot =
        kept -> kept.getFileName().toString().startsWith(map.cluster().toString());
    for (var folder :
        folders.stream().sorted(Comparator.comparing(isRoot.negate()::test)).toList()) {
      out.accept(folder + ":");
      try {
        var rows = KeptReplicas.open(folder, memory);
        if (rows.isEmpty()) {
          out.accept(
              "  Most replicas were reverted, so none has their later writes. 'ninebark recover index' finds those whose data is still on the disks.");
          continue;
        }
        try (var store = rows.get()) {
          var kept = new LostWrites(store.live(), index);
          if (isRoot.test(folder)) {
            kept.query(new Query.ReadClusterMap()).ifPresent(this::addReader);
          }
          kept.compare(new Lines(kept));
        }
      } catch (IOException | UncheckedIOException | DamagedRowException failure) {
        problem("NOT COMPARED", failure);
      }
    }
    out.accept(
        "Found %s, including what clients have changed since the revert. %s"
            .formatted(
                Amounts.count(differenceCount, "difference"),
                target
                    .map(to ->
                        "Saved %s in %s.".formatted(Amounts.count(savedCount, "object"), to.folder))
                    .orElse("Add --to DIR to save the objects.")));
    if (problemCount > 0) {
      out.accept(
          "INCOMPLETE: see the %s above with NOT SAVED or NOT COMPARED before you resume."
              .formatted(Amounts.count(problemCount, "line")));
    }
    return problemCount == 0;
  }

  private void addReader(ClusterMap map) {
    target.ifPresent(to -> readers.addFirst(to.stripes.apply(map)));
  }

  private void problem(String result, Exception failure) {
    problemCount++;
    out.accept("    " + result + ": " + Failures.describe(failure));
  }

  private final class Lines implements LostWrites.Receiver {
    private final LostWrites kept;

    Lines(LostWrites kept) {
      this.kept = kept;
    }

    @Override
    public void settings(String subject) {
      differenceCount++;
      out.accept("  settings   " + subject);
    }

    @Override
    public void version(Difference difference, Bucket bucket, VersionState version) {
      differenceCount++;
      var name =
          bucket.name()
              + "/"
              + version.key()
              + (version.id().equals(VersionId.NULL) ? "" : "~" + version.id().text());
      out.accept(
          "  %-10s %s (%s, %s)"
              .formatted(
                  difference.name().toLowerCase(Locale.ROOT),
                  name,
                  version
                      .object()
                      .map(info -> Amounts.bytes(info.length()))
                      .orElse("delete marker"),
                  version.lastModified()));
      if (target.isPresent()
          && (difference == Difference.MISSING || difference == Difference.DIFFERENT)) {
        kept.query(
                new Query.ReadObject(
                    bucket.id(), version.key(), new VersionSelector.Exactly(version.id())))
            .hit()
            .ifPresent(object -> save(name, object));
      }
    }

    private void save(String name, Query.StoredObject object) {
      var failures = new ArrayList<Exception>();
      for (var stripes : readers) {
        try {
          if (!EncryptionHeaders.among(object.info().headers()).isEmpty()) {
            throw new IOException("it is encrypted with a key of KMS or of its client");
          }
          ArchiveFiles.save(
              target.orElseThrow().folder,
              name,
              object.info(),
              file -> copy(object.content(), object.info().length(), stripes, file));
          savedCount++;
          return;
        } catch (IOException | IllegalArgumentException failure) {
          failures.add(failure);
        }
      }
      problem("NOT SAVED", failures.getFirst());
    }

    private void copy(Content content, long length, Stripes stripes, OutputStream file)
        throws IOException {
      switch (content) {
        case Content.Inline(var encrypted) ->
            file.write(target.orElseThrow().cipher.decrypt(encrypted));
        case Content.Striped(var extents) -> {
          try (var reader = stripes.read(extents, 0, length)) {
            for (var next = reader.next(); next.isPresent(); next = reader.next()) {
              try (var piece = next.get()) {
                Channels.newChannel(file).write(piece.bytes());
              }
            }
          }
        }
        case Content.Parts parts -> {
          for (long offset = 0; offset < length; ) {
            var part = kept.query(new Query.ReadParts(parts, offset, 1)).getFirst();
            copy(part.content(), part.info().length(), stripes, file);
            offset += Math.max(1, part.info().length());
          }
        }
      }
    }
  }
}
