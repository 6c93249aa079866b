package ninebark.storagenode.file;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;

/**
 * The meaning of a failed file operation. All code that reacts to such a failure asks this class.
 *
 * <p>The failure itself tells a lack of resources from an error of the device. But a bad sector and
 * a dead drive answer a read with the same error, so {@link #confirm} makes two experiments to tell
 * these apart: it probes the drive, and it repeats the read.
 */
public enum IoError {
  /** A {@link Shortage}, which says nothing about the drive or its files. */
  SHORTAGE,
  MISSING,
  EXISTS,
  DENIED,
  READ_ONLY,
  /** The drive, or the checksums of its file system, have refused the operation. */
  DEVICE,
  /** Anything else, such as a closed file, or content that its parser rejects. */
  OTHER;

  private static final int MAX_CAUSES = 20;

  /**
   * Java and RocksDB report only the C library's messages. These are those of glibc and musl for
   * EIO, ENODATA (a medium error in direct I/O), EILSEQ (a failed integrity check of the device),
   * EREMOTEIO, EBADMSG and EUCLEAN (ext4, XFS and Btrfs), and EBADE (a checksum error of ZFS).
   */
  private static final List<String> DEVICE_MESSAGES =
      List.of(
          "input/output error",
          "i/o error",
          "no data available",
          "invalid or incomplete multibyte",
          "illegal byte sequence",
          "bad message",
          "structure needs cleaning",
          "invalid exchange");

  /** Returns the meaning of a failure, which may be wrapped in others. */
  public static IoError of(Throwable failure) {
    if (Shortage.of(failure).isPresent()) {
      return SHORTAGE;
    }
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .flatMap(cause -> ofCause(cause).stream())
        .findFirst()
        .orElse(OTHER);
  }

  private static Optional<IoError> ofCause(Throwable cause) {
    var text = Texts.lowerCase(Failures.describe(cause));
    // The streams of java.io throw a FileNotFoundException for every reason.
    if (DEVICE_MESSAGES.stream().anyMatch(text::contains)) {
      return Optional.of(DEVICE);
    }
    if (text.contains("read-only file system")) {
      return Optional.of(READ_ONLY);
    }
    // EPERM, as for a file that was made immutable, has no exception of its own.
    if (text.contains("operation not permitted")) {
      return Optional.of(DENIED);
    }
    return switch (cause) {
      case NoSuchFileException _, FileNotFoundException _ -> Optional.of(MISSING);
      case FileAlreadyExistsException _ -> Optional.of(EXISTS);
      case AccessDeniedException _ -> Optional.of(DENIED);
      default -> Optional.empty();
    };
  }

  /** An operation that shows whether a drive works, such as a small fsynced write. */
  public interface Probe {
    void run() throws IOException;
  }

  /**
   * Decides what a failed read means, and returns the result of its repetition if that succeeds.
   *
   * <p>Bytes count as damaged only if they fail again between two successful probes. A drive that
   * is dead, or that drops off its bus for a moment, therefore damages nothing.
   *
   * @param repetition reads the same bytes again, from the drive and not from the page cache
   * @throws BadSectorException if the drive works but cannot read these bytes
   * @throws IOException the original failure if the drive has failed, or if the failure has another
   *     cause than the device
   */
  public static <T> T confirm(IOException failure, Probe probe, Damage.Reading<T> repetition)
      throws IOException {
    if (of(failure) != DEVICE || !responds(probe)) {
      throw failure;
    }
    try {
      return repetition.read();
    } catch (IOException again) {
      throw of(again) == DEVICE && responds(probe) ? new BadSectorException(again) : again;
    }
  }

  /** A drive that refuses a write because it is full or read-only has responded. */
  private static boolean responds(Probe probe) {
    try {
      probe.run();
      return true;
    } catch (IOException failure) {
      return Shortage.of(failure).filter(kind -> kind != Shortage.DESCRIPTORS).isPresent()
          || of(failure) == READ_ONLY;
    }
  }
}
