package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bytes and inodes that no other program can take, because they belong to preallocated files. Their
 * owner needs them to start and to delete when something else has filled its file system.
 *
 * <p>A ballast that is deleted once would soon go to the program that has filled the drive. So
 * these files are only <em>lent</em>: they are deleted just before a write that needs new blocks or
 * a new file, and whatever that write has left is allocated again at once. Only half of them are
 * lent to a running store, so that it can still start if another program wins that race.
 *
 * <pre>
 * reserve/NUMBER   a piece of the reserve; its content has no meaning
 * </pre>
 *
 * <p>Threads: safe. An instance touches no file before {@link #keep} or {@link #lendAll}.
 */
public final class Reserve {
  private static final Logger LOG = LoggerFactory.getLogger(Reserve.class);

  /** For files that are not on a file system. */
  public static final Reserve NONE = new Reserve(Path.of(""), 0, 0);

  /** A smaller file system cannot spare a reserve. */
  private static final long MIN_CAPACITY_BYTES = 1L << 30;

  private final Path owner;
  private final int pieceCount;
  private final long pieceBytes;

  /** The shortage that a write has met. No measurement shows quotas and descriptors. */
  private volatile Optional<Shortage> met = Optional.empty();

  private volatile boolean isKept;
  private boolean isComplete;
  private int loanCount;

  /** Space that is free until it is closed. */
  public interface Loan extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * @param owner the folder that needs the reserve, and contains it
   */
  public Reserve(Path owner, int pieceCount, long pieceBytes) {
    this.owner = owner;
    this.pieceCount = pieceCount;
    this.pieceBytes = pieceBytes;
  }

  /**
   * Returns the resource (bytes or inodes) of which only the reserve is left. It writes nothing.
   */
  public Optional<Shortage> shortage() {
    return pieceCount == 0 ? Optional.empty() : measure().or(() -> met);
  }

  private Optional<Shortage> measure() {
    return Shortage.measure(owner, pieceCount * pieceBytes, pieceCount);
  }

  /** Remembers the shortage behind a failed write, until {@link #maintain} finds room again. */
  public void note(Throwable failure) {
    if (pieceCount > 0) {
      Shortage.of(failure).ifPresent(found -> met = Optional.of(found));
    }
  }

  /** Creates the reserve, as far as there is room, and maintains it from now on. */
  public synchronized void keep() {
    isKept = true;
    if (loanCount == 0) {
      fill();
    }
  }

  public boolean isKept() {
    return isKept;
  }

  /** Completes the reserve after a shortage. At other times it touches no file. */
  public synchronized void maintain() {
    if (isKept && loanCount == 0 && (!isComplete || met.isPresent()) && measure().isEmpty()) {
      fill();
    }
  }

  /**
   * Frees half of the reserve during a shortage, and otherwise nothing. A loan from before {@link
   * #keep} delays the allocation, which would take the space that the write has counted on.
   */
  public Loan lendIfShort() {
    if (pieceCount == 0) {
      return () -> {};
    }
    return !isKept || shortage().isPresent() ? lend(2) : () -> {};
  }

  /** Frees the whole reserve for a start, and keeps it afterwards. */
  public synchronized Loan lendAll() {
    isKept = true;
    return lend(1);
  }

  /** Returns true if new files can be written, at least with the help of the reserve. */
  public synchronized boolean allowsStart() {
    // Only an attempt shows whether deleting the pieces helps.
    lendAll().close();
    return shortage().isEmpty() || Files.exists(piece(pieceCount / 4));
  }

  /** Deletes the last pieces, which are this part of those that exist. */
  private synchronized Loan lend(int divisor) {
    if (loanCount++ == 0 && isKept) {
      var present =
          IntStream.range(0, pieceCount).mapToObj(this::piece).filter(Files::exists).toList();
      present.reversed().stream()
          .limit(Math.ceilDiv(present.size(), divisor))
          .forEach(piece -> piece.toFile().delete());
    }
    return this::endLoan;
  }

  private synchronized void endLoan() {
    loanCount--;
    refill();
  }

  /** Takes the space that its owner has just freed, before another program does. */
  public synchronized void refill() {
    if (loanCount == 0 && isKept) {
      fill();
    }
  }

  /**
   * Allocates the missing pieces, and for a moment a quarter more. That margin shows whether a
   * quota has room for more than the reserve.
   */
  private void fill() {
    if (pieceCount == 0 || !Files.exists(owner.resolve("identity"))) {
      // The folder is being created, or it is the mount point of a drive that has gone.
      return;
    }
    int kept = owner.toFile().getTotalSpace() < MIN_CAPACITY_BYTES ? 0 : pieceCount;
    int end = kept + pieceCount / 4;
    int number = 0;
    try {
      PinnedFolder.createDirectories(piece(0).getParent());
      for (; number < end; number++) {
        if (piece(number).toFile().length() != pieceBytes) {
          FileBlocks.allocate(Files.write(piece(number), new byte[0]), 0, pieceBytes);
        }
      }
      met = Optional.empty();
    } catch (IOException failure) {
      LOG.debug("{}: the reserve is incomplete", owner, failure);
      met = Shortage.of(failure);
    }
    isComplete = number >= kept;
    for (int surplus = Math.min(number, kept); surplus < end; surplus++) {
      var _ = piece(surplus).toFile().delete();
    }
  }

  private Path piece(int number) {
    return PinnedFolder.locate(owner.resolve("reserve").resolve(Integer.toString(number)));
  }
}
