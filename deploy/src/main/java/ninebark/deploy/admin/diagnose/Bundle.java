package ninebark.deploy.admin.diagnose;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * The content of a support bundle, as {@code GET /diagnose} returns it.
 *
 * @param texts by file name
 * @param profile a recording of the JDK's Flight Recorder in Base64; empty if none was requested
 */
record Bundle(Map<String, String> texts, String profile) {
  /** Writes a ZIP archive. */
  void write(OutputStream out) throws IOException {
    try (var archive = new ZipOutputStream(out)) {
      for (var text : texts.entrySet()) {
        archive.putNextEntry(new ZipEntry(text.getKey()));
        archive.write(text.getValue().getBytes(StandardCharsets.UTF_8));
      }
      if (!profile.isEmpty()) {
        archive.putNextEntry(new ZipEntry("profile.jfr"));
        archive.write(Base64.getDecoder().decode(profile));
      }
    }
  }
}
