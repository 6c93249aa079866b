package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LocalVariable;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.constant.ClassDesc;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.failure.Failures;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * No message to a user names a Java class. So only {@link Failures} turns an exception into text,
 * except for the log. The messages of our own exceptions may be read directly.
 */
@Tag("gate")
class FailureMessagesTest {
  /**
   * The codec harness reports exceptions of a user's own Java code; erasure is below the function.
   */
  private static final List<String> EXEMPT =
      List.of(
          Failures.class.getName(),
          "ninebark.bench.coder.",
          "ninebark.bench.codec.",
          "ninebark.erasure.");

  private static final String LOGGER = "org/slf4j/Logger";

  /** The compiler creates these for record patterns. */
  private static final String MISMATCH = "java/lang/MatchException";

  private static final class Careless {
    private static final Logger LOG = LoggerFactory.getLogger(Careless.class);

    static List<String> texts(IOException failure) {
      LOG.warn("allowed: {}", failure.toString());
      return List.of(
          "failed: " + failure,
          "failed: %s".formatted(failure),
          "failed: " + failure.getCause(),
          failure.toString(),
          failure.getMessage());
    }
  }

  @Test
  void each_way_to_show_an_exception_is_found() throws IOException {
    assertThat(conversions(CompiledMethod.of(Careless.class))).hasSize(5);
  }

  @Test
  void only_one_function_turns_exceptions_into_text() throws IOException {

    assertThat(conversions(CompiledMethod.ofAllModules()))
        .as("use Failures.describe")
        .filteredOn(place -> EXEMPT.stream().noneMatch(place::startsWith))
        .isEmpty();
  }

  private static List<String> conversions(List<CompiledMethod> methods) {
    var found = new ArrayList<String>();
    for (var method : methods) {
      boolean isForDevelopers = false;
      for (int at = 0; at < method.code().size(); at++) {
        var element = method.code().get(at);
        if (beginsInternalText(element)) {
          isForDevelopers = true;
        } else if (element instanceof InvokeInstruction call
            && (call.owner().name().equalsString(LOGGER)
                || call.owner().name().equalsString(MISMATCH))) {
          isForDevelopers = false;
        } else if (!isForDevelopers && (readsText(method, at) || isQuoted(method, at))) {
          found.add(method.place(at));
        }
      }
    }
    return found;
  }

  private static boolean beginsInternalText(CodeElement element) {
    return switch (element) {
      case FieldInstruction field -> field.type().equalsString("L" + LOGGER + ";");
      case NewObjectInstruction created -> created.className().name().equalsString(MISMATCH);
      default -> false;
    };
  }

  private static boolean readsText(CompiledMethod method, int at) {
    return method.code().get(at) instanceof InvokeInstruction call
        && (call.name().equalsString("toString")
            || (call.name().stringValue().matches("get(Localized)?Message")
                && !call.owner().asInternalName().startsWith("ninebark/")))
        && isThrowable(call.owner().asSymbol());
  }

  /** Returns true for an exception that is concatenated, or is an argument of a format. */
  private static boolean isQuoted(CompiledMethod method, int at) {
    var element = method.code().get(at);
    if (!(element instanceof LoadInstruction || element instanceof InvokeInstruction)) {
      return false;
    }
    var next = method.instructionAfter(at);
    boolean becomesText =
        next instanceof InvokeInstruction call
            ? call.owner().name().equalsString("java/lang/String")
                && call.name().equalsString("valueOf")
            : next instanceof Instruction store && store.opcode() == Opcode.AASTORE;
    return becomesText && typeOf(method, at).filter(FailureMessagesTest::isThrowable).isPresent();
  }

  private static Optional<ClassDesc> typeOf(CompiledMethod method, int at) {
    var code = method.code();
    if (code.get(at) instanceof LoadInstruction load) {
      return code.stream()
          .filter(LocalVariable.class::isInstance)
          .map(LocalVariable.class::cast)
          .filter(local -> local.slot() == load.slot())
          .filter(
              local -> code.indexOf(local.startScope()) < at && at < code.indexOf(local.endScope()))
          .map(LocalVariable::typeSymbol)
          .findFirst();
    }
    return Optional.of(((InvokeInstruction) code.get(at)).typeSymbol().returnType());
  }

  private static boolean isThrowable(ClassDesc type) {
    return type.displayName().matches(".*(Throwable|Exception|Error)")
        && Throwable.class.isAssignableFrom(CompiledMethod.load(type));
  }
}
