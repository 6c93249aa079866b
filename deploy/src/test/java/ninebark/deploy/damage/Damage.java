package ninebark.deploy.damage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Kinds of damage to a file. */
enum Damage {
  /** One bit is flipped. */
  BIT_FLIP,
  /** A sector contains only zeros. */
  ZEROED,
  /** The file is truncated. */
  TRUNCATED,
  /** The file is missing. */
  DELETED,
  /** The file has an older content: later writes were lost. */
  STALE,
  /** One page contains data of another file: a misdirected write. */
  MISDIRECTED;

  private static final int SECTOR = 512;
  private static final int PAGE = 4096;

  /**
   * Damages a part of the file that is in use; some files are preallocated.
   *
   * @param older an older copy of the file; may not exist
   * @param foreign another file
   */
  void inject(Path file, Path older, Path foreign, SplittableRandom random) throws IOException {
    var bytes = Files.readAllBytes(file);
    int end = bytes.length;
    while (end > 1 && bytes[end - 1] == 0) {
      end--;
    }
    int at = random.nextInt(end);
    switch (this) {
      case BIT_FLIP -> bytes[at] ^= (byte) (1 << random.nextInt(8));
      case ZEROED -> {
        int from = at / SECTOR * SECTOR;
        Arrays.fill(bytes, from, Math.min(from + SECTOR, bytes.length), (byte) 0);
      }
      case TRUNCATED -> bytes = Arrays.copyOf(bytes, at);
      case DELETED -> {
        Files.delete(file);
        return;
      }
      case STALE -> bytes = Files.exists(older) ? Files.readAllBytes(older) : bytes;
      case MISDIRECTED -> {
        var other = Files.readAllBytes(foreign);
        if (bytes.length <= PAGE) {
          bytes = Arrays.copyOf(other, Math.min(other.length, PAGE));
        } else {
          int from = at / PAGE * PAGE;
          int count = Math.min(PAGE, bytes.length - from);
          System.arraycopy(other, from % Math.max(1, other.length - count), bytes, from, count);
        }
      }
    }
    Files.write(file, bytes);
  }
}
