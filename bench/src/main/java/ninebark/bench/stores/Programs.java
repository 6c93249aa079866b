package ninebark.bench.stores;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/** Asks other programs for versions. */
final class Programs {
  private Programs() {}

  /** Returns the commit of the source tree that contains a folder, marked if files were changed. */
  static Optional<String> commit(Path folder) throws InterruptedException {
    return firstLine(
        "git", "-C", folder.toString(), "describe", "--always", "--dirty", "--exclude=*");
  }

  /** Returns the first line that a program prints, or nothing if it is missing or fails. */
  static Optional<String> firstLine(String... command) throws InterruptedException {
    try {
      var process =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return process.waitFor() == 0 ? output.lines().findFirst() : Optional.empty();
    } catch (IOException missing) {
      return Optional.empty();
    }
  }
}
