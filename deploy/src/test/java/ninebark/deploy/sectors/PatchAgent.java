package ninebark.deploy.sectors;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** Lets the packaged server load some classes from a folder, in which a test has planted a bug. */
public record PatchAgent(Path classes) implements ClassFileTransformer {
  public static void premain(String folder, Instrumentation instrumentation) {
    instrumentation.addTransformer(new PatchAgent(Path.of(folder)));
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> before, ProtectionDomain domain, byte[] bytes) {
    if (name == null || !name.startsWith("ninebark/")) {
      return null;
    }
    try {
      var file = classes.resolve(name + ".class");
      return Files.exists(file) ? Files.readAllBytes(file) : null;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Writes a jar with this agent into a folder. */
  static Path jar(Path folder) throws IOException {
    var manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", PatchAgent.class.getName());
    var file = folder.resolve("patch-agent.jar");
    var entry = PatchAgent.class.getName().replace('.', '/') + ".class";
    try (var jar = new JarOutputStream(Files.newOutputStream(file), manifest);
        var code = PatchAgent.class.getResourceAsStream("/" + entry)) {
      jar.putNextEntry(new JarEntry(entry));
      code.transferTo(jar);
    }
    return file;
  }
}
