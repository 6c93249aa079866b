package ninebark.bench.stores;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The part of a page between two markers. The rest of the page is written by hand. */
record GeneratedPart(Path page) {
  static final String BEGIN = "<!-- written by: ninebark bench stores --publish -->\n";
  static final String END = "<!-- end of the measured numbers -->\n";

  /** Fails if the page has no such part. */
  static GeneratedPart of(Path page) throws IOException {
    var _ = read(page);
    return new GeneratedPart(page);
  }

  void replace(String text) throws IOException {
    var old = read(page);
    Files.writeString(
        page,
        old.substring(0, old.indexOf(BEGIN)) + BEGIN + text + old.substring(old.indexOf(END)));
  }

  private static String read(Path page) throws IOException {
    var text = Files.readString(page);
    if (!text.contains(BEGIN) || text.indexOf(END) < text.indexOf(BEGIN)) {
      throw new IOException(
          "%s: expected the lines %s and %s".formatted(page, BEGIN.strip(), END.strip()));
    }
    return text;
  }
}
