package ninebark.gateway.record.audit;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.gateway.record.audit.AuditFormat.Head;

/** Checks that no line of an audit log was changed, removed or moved. */
public final class AuditVerification {
  private final Optional<String> noted;
  private Optional<Head> first = Optional.empty();
  private Optional<Head> head = Optional.empty();
  private boolean isNotedFound;

  /**
   * The result for an unbroken log.
   *
   * @param firstLine higher than 1 if the oldest files were deleted
   * @param hash of the last line
   */
  public record Unbroken(long firstLine, long lastLine, String hash) {}

  /** A broken log. The message names the place. */
  public static final class BrokenException extends Exception {
    private static final long serialVersionUID = 1;

    BrokenException(String message) {
      super(message);
    }
  }

  private AuditVerification(Optional<String> noted) {
    this.noted = noted;
  }

  /**
   * Reads all files.
   *
   * @param noted a hash that an earlier verification returned, and that the log must still have
   */
  public static Unbroken verify(Path folder, Optional<String> noted)
      throws IOException, BrokenException {
    var verification = new AuditVerification(noted);
    for (var file : AuditFiles.list(folder)) {
      try (var lines = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
        verification.verify(file.getFileName().toString(), lines);
      }
    }
    return verification.result(folder);
  }

  private void verify(String file, BufferedReader lines) throws IOException, BrokenException {
    int at = 0;
    for (var line = lines.readLine(); line != null; line = lines.readLine()) {
      at++;
      var place = file + ":" + at;
      var before =
          AuditFormat.before(line)
              .orElseThrow(() -> new BrokenException(place + ": found no line of an audit log"));
      if (head.isEmpty()) {
        if (before.line() == 0 && !before.equals(Head.NONE)) {
          throw new BrokenException(place + ": line 1 was changed");
        }
        first = Optional.of(before);
      } else if (before.line() != head.get().line()) {
        throw new BrokenException(
            "%s: found line %d, expected %d: lines were removed or moved"
                .formatted(place, before.line() + 1, head.get().line() + 1));
      } else if (!before.equals(head.get())) {
        throw new BrokenException(
            "%s: line %d was changed after line %d was written"
                .formatted(place, before.line(), before.line() + 1));
      }
      head = Optional.of(before.after(line));
      isNotedFound |= noted.equals(head.map(Head::hash));
    }
  }

  private Unbroken result(Path folder) throws BrokenException {
    if (head.isEmpty() || first.isEmpty()) {
      throw new BrokenException(folder + ": found no line of an audit log");
    }
    if (noted.isPresent() && !isNotedFound) {
      throw new BrokenException(
          "no line has the hash "
              + noted.get()
              + ": lines at the end were removed, all lines were written again, or the file was"
              + " deleted for its age");
    }
    return new Unbroken(first.get().line() + 1, head.get().line(), head.get().hash());
  }
}
