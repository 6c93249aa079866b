package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A switch over one of our sealed types names all cases, so that the compiler lists the places to
 * visit for a new case. Only such a switch is compiled to end in a {@link MatchException}; one with
 * {@code default}, or with a pattern that matches everything, is not.
 */
@Tag("gate")
class ExhaustiveSwitchesTest {
  private sealed interface Shape {
    record Circle() implements Shape {}

    record Square() implements Shape {}

    default int corners() {
      return switch (this) {
        case Square _ -> 4;
        default -> 0;
      };
    }
  }

  @Test
  void a_switch_with_a_default_is_found() throws IOException {
    assertThat(openSwitches(CompiledMethod.of(Shape.class))).hasSize(1);
  }

  @Test
  void switches_over_our_sealed_types_have_no_default() throws IOException {
    assertThat(openSwitches(CompiledMethod.ofAllModules())).isEmpty();
  }

  private static List<String> openSwitches(List<CompiledMethod> methods) {
    var found = new ArrayList<String>();
    for (var method : methods) {
      for (int at = 0; at < method.code().size(); at++) {
        if (method.code().get(at) instanceof InvokeDynamicInstruction call
            && call.name().equalsString("typeSwitch")) {
          var selector = CompiledMethod.load(call.typeSymbol().parameterType(0));
          if (selector.getName().startsWith("ninebark.")
              && selector.isSealed()
              && !isExhaustive(method, at)) {
            found.add(method.place(at) + ": " + selector.getSimpleName());
          }
        }
      }
    }
    return found;
  }

  private static boolean isExhaustive(CompiledMethod method, int call) {
    var otherwise =
        switch (method.instructionAfter(call)) {
          case TableSwitchInstruction table -> table.defaultTarget();
          case LookupSwitchInstruction lookup -> lookup.defaultTarget();
          default -> throw new AssertionError("the compiler translates switches differently now");
        };
    return method.instructionAfter(method.code().indexOf(otherwise))
            instanceof NewObjectInstruction created
        && created.className().name().equalsString("java/lang/MatchException");
  }
}
