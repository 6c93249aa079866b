import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * Splits the packaged jar for one platform: classes into a jar without compression, which starts
 * faster and makes archives smaller, and the platform's native libraries into a folder, so that
 * Java need not unpack them into a temporary folder at each start.
 *
 * <p>Usage: java SplitJar.java JAR PLATFORM OUTPUT_JAR LIBRARY_FOLDER
 */
final class SplitJar {
  private static final Pattern LIBRARY = Pattern.compile(".*\\.(so|dll|dylib|jnilib|a)");

  /** Paths of the libraries in the jar, which each project names differently. */
  private static final Map<String, Pattern> PLATFORMS =
      Map.of(
          "linux-x86_64",
          Pattern.compile(
              ".*(rocksdbjni-linux64|linux/x86_64/glibc/.*|linux/amd64/.*|Linux/x86_64/.*|linux[_-]x86_64|epoll_x86_64)\\.so"),
          "linux-aarch64",
          Pattern.compile(
              ".*(rocksdbjni-linux-aarch64|linux/armv8/glibc/.*|[Ll]inux/aarch64/.*|linux[_-]aarch_64|epoll_aarch_64)\\.so"));

  private static final List<String> REQUIRED =
      List.of(
          "librocksdbjni",
          "libconscrypt_openjdk_jni",
          "libaws-crt-jni",
          "libzstd-jni",
          "libsnappyjava",
          "libnetty_tcnative",
          "libnetty_transport_native_epoll");

  private SplitJar() {}

  public static void main(String[] arguments) throws IOException {
    var wanted = PLATFORMS.get(arguments[1]);
    if (wanted == null) {
      throw new IOException(
          "platform: found "
              + arguments[1]
              + ", expected one of "
              + new TreeSet<>(PLATFORMS.keySet()));
    }
    var folder = Files.createDirectories(Path.of(arguments[3]));
    var libraries = new TreeSet<String>();
    try (var jar = new ZipFile(arguments[0]);
        var output =
            new ZipOutputStream(
                new BufferedOutputStream(Files.newOutputStream(Path.of(arguments[2]))))) {
      for (var entry : jar.stream().toList()) {
        var path = entry.getName();
        if (!LIBRARY.matcher(path).matches()) {
          copy(entry, jar.getInputStream(entry).readAllBytes(), output);
        } else if (wanted.matcher(path).matches()) {
          var name = path.substring(path.lastIndexOf('/') + 1);
          libraries.add(name);
          Files.write(folder.resolve(name), jar.getInputStream(entry).readAllBytes());
        }
      }
      // Unlike the other libraries, Snappy looks outside of the jar only with this setting.
      var settings = new ZipEntry("org-xerial-snappy.properties");
      settings.setTimeLocal(jar.getEntry("META-INF/MANIFEST.MF").getTimeLocal());
      copy(settings, "org.xerial.snappy.use.systemlib=true\n".getBytes(US_ASCII), output);
    }
    for (var name : REQUIRED) {
      if (libraries.stream().noneMatch(each -> each.startsWith(name))) {
        throw new IOException(arguments[0] + ": found no " + name + " for " + arguments[1]);
      }
    }
  }

  private static void copy(ZipEntry entry, byte[] content, ZipOutputStream output)
      throws IOException {
    var copy = new ZipEntry(entry.getName());
    var checksum = new CRC32();
    checksum.update(content);
    copy.setMethod(ZipEntry.STORED);
    copy.setSize(content.length);
    copy.setCrc(checksum.getValue());
    copy.setTimeLocal(entry.getTimeLocal());
    output.putNextEntry(copy);
    output.write(content);
    output.closeEntry();
  }
}
