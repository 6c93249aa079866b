package ninebark.deploy.fuzz;

import static java.lang.constant.ConstantDescs.CD_void;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Loads Ninebark's classes a second time, with calls of {@link RequestProbes} inserted. So the test
 * learns from the store itself which headers, parameters and fields an operation reads.
 */
final class ProbingLoader extends ClassLoader {
  private static final ClassDesc PROBES = ClassDesc.of(RequestProbes.class.getName());

  private final Path replacements;

  /**
   * @param replacements a folder whose classes are loaded instead of those of the build
   */
  ProbingLoader(Path replacements) {
    super(ProbingLoader.class.getClassLoader());
    this.replacements = replacements;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith("ninebark.") || name.startsWith("ninebark.erasure.")) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      var loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    var path = name.replace('.', '/') + ".class";
    var replacement = replacements.resolve(path);
    try (var file =
        Files.exists(replacement)
            ? Files.newInputStream(replacement)
            : getParent().getResourceAsStream(path)) {
      if (file == null) {
        throw new ClassNotFoundException(name);
      }
      var bytes = file.readAllBytes();
      var text = new String(bytes, ISO_8859_1);
      if (name.matches("ninebark\\.(gateway|deploy\\.admin)\\..*")
          && Stream.of("/Headers", "/QueryParameters", "/JsonNode", "/AdminJson", "/RequestBudget")
              .anyMatch(text::contains)) {
        bytes = withProbes(bytes);
      }
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException unreadable) {
      throw new ClassNotFoundException(name, unreadable);
    }
  }

  /** Each probe gets a copy of the last argument of a call. */
  private static byte[] withProbes(byte[] original) {
    var files = ClassFile.of();
    return files.transformClass(
        files.parse(original),
        ClassTransform.transformingMethodBodies(
            (code, element) -> {
              if (element instanceof InvokeInstruction call) {
                probeOf(call)
                    .ifPresent(
                        probe -> {
                          var last = call.typeSymbol().parameterList().getLast();
                          (last.isPrimitive() ? code.dup2() : code.dup())
                              .invokestatic(PROBES, probe, MethodTypeDesc.of(CD_void, last));
                        });
              }
              code.with(element);
            }));
  }

  private static Optional<String> probeOf(InvokeInstruction call) {
    var name = call.owner().asSymbol().displayName() + "." + call.name();
    boolean takesName = call.type().stringValue().startsWith("(Ljava/lang/String;)");
    return Optional.ofNullable(
        switch (name) {
          case "Headers.first", "Headers.all" -> "header";
          case "QueryParameters.first" -> "parameter";
          case "JsonNode.path", "JsonNode.get", "JsonNode.optional" -> takesName ? "field" : null;
          case "AdminJson.read" -> "document";
          case "RequestBudget.spend" -> "steps";
          default -> null;
        });
  }
}
