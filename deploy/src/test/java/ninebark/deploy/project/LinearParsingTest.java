package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.DirectMethodHandleDesc;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;

/**
 * Forbids Java's regular expressions in the store, because they backtrack: a short text from
 * outside can then take hours. Use RE2/J or {@code Texts} instead.
 */
class LinearParsingTest {
  /** In these modules, text of any client reaches the methods that change its case. */
  private static final Set<String> TAKE_REQUESTS = Set.of("storage-node", "metadata", "gateway");

  /** These classes handle only figures and sentences of their own, or the words of a command. */
  private static final Set<String> EXEMPT =
      Set.of("BucketPatterns", "DurabilityCommand", "Figures", "PlanCommand", "PlanText");

  private static final Pattern BACKTRACKING =
      Pattern.compile(
          "java/util/regex/.*|java/util/Scanner\\..*|java/nio/file/FileSystem\\.getPathMatcher"
              + "|java/lang/String\\.(matches|replaceAll|replaceFirst|split|splitWithDelimiters)");

  /** The separators at which {@code String.split} cuts without a regular expression. */
  private static final Pattern ONE_CHARACTER = Pattern.compile("[^.$|()\\[{^?*+\\\\]|\\\\[^\\w]");

  /** RE2/J takes Java's intersections and these classes for other things, without an error. */
  private static final Pattern ONLY_IN_JAVA = Pattern.compile("&&|\\\\p\\{[LNZC]\\}");

  @Test
  void the_store_uses_no_pattern_that_backtracks_and_only_patterns_that_compile()
      throws IOException {
    var faults = new ArrayList<String>();
    for (var folder : ProjectFiles.classFolders()) {
      var module = ProjectFiles.ROOT.relativize(folder).getName(0).toString();
      if (module.equals("bench")) {
        continue;
      }
      try (var files = Files.walk(folder)) {
        var classes = files.filter(file -> file.toString().endsWith(".class")).toList();
        assertThat(classes).as(module).isNotEmpty();
        for (var file : classes) {
          var name = file.getFileName().toString().split("[$.]", 2)[0];
          if (!EXEMPT.contains(name)) {
            var type = ClassFile.of().parse(file);
            faults(type).forEach(fault -> faults.add(name + ": " + fault));
            if (TAKE_REQUESTS.contains(module) && !name.equals("Texts") && changesCase(type)) {
              faults.add(name + ": expected Texts.lowerCase or Texts.upperCase");
            }
          }
        }
      }
    }
    assertThat(faults).isEmpty();
  }

  @Test
  void the_check_finds_patterns_that_are_hidden_in_methods_of_strings() throws IOException {
    try (var in = Hidden.class.getResourceAsStream("LinearParsingTest$Hidden.class")) {
      assertThat(faults(ClassFile.of().parse(in.readAllBytes()))).hasSize(8);
    }
  }

  private static final class Hidden {
    static List<Object> allowed(String text) {
      return List.of(text.split(","), text.split("\\.", -1), Pattern.compile("a+"));
    }

    static List<Object> forbidden(String text) {
      BiPredicate<String, String> reference = String::matches;
      return List.of(
          reference,
          text.matches("a"),
          text.replaceAll("a", ""),
          text.split(", *", 2),
          text.split(text),
          java.util.regex.Pattern.compile("a"),
          Pattern.compile("(?=a)"),
          Pattern.compile("[a-z&&[^b]]"));
    }
  }

  private static List<String> faults(ClassModel type) {
    var faults = new ArrayList<String>();
    for (var method : type.methods()) {
      var code =
          method.code().stream()
              .flatMap(each -> each.elementStream())
              .filter(Instruction.class::isInstance)
              .map(Instruction.class::cast)
              .toList();
      for (int i = 0; i < code.size(); i++) {
        if (code.get(i) instanceof InvokeInstruction call) {
          var name = call.owner().asInternalName() + "." + call.name();
          // Further arguments of the calls in question are a single instruction each.
          var first = text(code, i - call.typeSymbol().parameterCount());
          boolean isPlainSplit =
              name.equals("java/lang/String.split")
                  && first.filter(ONE_CHARACTER::matches).isPresent();
          if (BACKTRACKING.matches(name) && !isPlainSplit) {
            faults.add(name + " in " + method.methodName());
          } else if (name.matches("com/google/re2j/Pattern\\.(compile|matches)")
              && call.opcode() == Opcode.INVOKESTATIC) {
            first.filter(pattern -> !isValid(pattern)).ifPresent(faults::add);
          }
        } else if (code.get(i) instanceof InvokeDynamicInstruction lambda) {
          for (var argument : lambda.bootstrapArgs()) {
            if (argument instanceof DirectMethodHandleDesc target) {
              var owner = target.owner().descriptorString();
              var name = owner.substring(1, owner.length() - 1) + "." + target.methodName();
              if (BACKTRACKING.matches(name)) {
                faults.add(name + " in " + method.methodName());
              }
            }
          }
        }
      }
    }
    return faults;
  }

  /** Returns the text that an instruction loads, if it is a constant. */
  private static Optional<String> text(List<Instruction> code, int index) {
    return index >= 0
            && code.get(index) instanceof ConstantInstruction constant
            && constant.constantValue() instanceof String text
        ? Optional.of(text)
        : Optional.empty();
  }

  private static boolean isValid(String pattern) {
    try {
      var _ = Pattern.compile(pattern);
      return !ONLY_IN_JAVA.matcher(pattern).find();
    } catch (PatternSyntaxException _) {
      return false;
    }
  }

  /** Java's methods for that take quadratic time for some letters. */
  private static boolean changesCase(ClassModel type) {
    return StreamSupport.stream(type.constantPool().spliterator(), false)
        .anyMatch(entry ->
            entry instanceof MethodRefEntry method
                && method.owner().asInternalName().equals("java/lang/String")
                && method.name().stringValue().matches("to(Lower|Upper)Case"));
  }
}
