package ninebark.deploy.fuzz;

import static java.lang.constant.ConstantDescs.CD_void;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.deploy.fixture.InstrumentingLoader;

/**
 * Loads Ninebark's classes a second time, with calls of {@link RequestProbes} inserted. So the test
 * learns from the store itself which headers, parameters and fields an operation reads.
 */
final class ProbingLoader extends InstrumentingLoader {
  private static final ClassDesc PROBES = ClassDesc.of(RequestProbes.class.getName());

  ProbingLoader(Path replacements) {
    super(replacements);
  }

  @Override
  protected boolean isShared(String name) {
    return !name.startsWith("ninebark.") || name.startsWith("ninebark.erasure.");
  }

  @Override
  protected byte[] instrument(String name, byte[] original) {
    var text = new String(original, ISO_8859_1);
    boolean readsRequests =
        name.matches("ninebark\\.(gateway|deploy\\.(admin|alerts|durability|status))\\..*")
            && Stream.of(
                    "/Headers", "/QueryParameters", "/JsonNode", "/AdminJson", "/RequestBudget")
                .anyMatch(text::contains);
    return readsRequests ? withProbes(original) : original;
  }

  /** Each probe gets a copy of the last argument of a call. */
  private static byte[] withProbes(byte[] original) {
    var files = ClassFile.of();
    return files.transformClass(
        files.parse(original),
        ClassTransform.transformingMethodBodies((code, element) -> {
          if (element instanceof InvokeInstruction call) {
            probeOf(call)
                .ifPresent(probe -> {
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
