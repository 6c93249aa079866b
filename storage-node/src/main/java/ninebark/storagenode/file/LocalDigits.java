package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds the files that release 0.4.0 or an earlier one has numbered with the digits of the host's
 * locale, such as Arabic or Bengali digits.
 */
public final class LocalDigits {
  private LocalDigits() {}

  /** Returns a name in which the digits of any script are replaced by ASCII digits. */
  public static String toAscii(String name) {
    var ascii = name.toCharArray();
    for (int at = 0; at < ascii.length; at++) {
      if (ascii[at] > '9' && Character.isDigit(ascii[at])) {
        ascii[at] = Character.forDigit(Character.digit(ascii[at], 10), 10);
      }
    }
    return new String(ascii);
  }

  /** Gives such files of a folder their usual names, unless another file has that name. */
  public static void rename(Path folder) throws IOException {
    for (var entry : Folders.list(folder)) {
      var name = entry.getFileName().toString();
      if (!toAscii(name).equals(name) && Files.notExists(folder.resolve(toAscii(name)))) {
        Files.move(entry, folder.resolve(toAscii(name)));
        Folders.fsync(folder);
      }
    }
  }
}
