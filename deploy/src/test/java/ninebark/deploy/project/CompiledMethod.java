package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.ClassDesc;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/**
 * The bytecode of a method, for rules that depend on types and so cannot be checked in sources.
 *
 * @param owner the full name of its class
 */
record CompiledMethod(String owner, List<CodeElement> code) {
  /** Returns the methods of the main code of all modules. */
  static List<CompiledMethod> ofAllModules() throws IOException {
    var methods = new ArrayList<CompiledMethod>();
    for (var classes : ProjectFiles.classFolders()) {
      try (var files = Files.walk(classes)) {
        for (var file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
          methods.addAll(parse(Files.readAllBytes(file)));
        }
      }
    }
    assertThat(methods).hasSizeGreaterThan(10_000);
    return methods;
  }

  static List<CompiledMethod> of(Class<?> type) throws IOException {
    try (var in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
      return parse(in.readAllBytes());
    }
  }

  private static List<CompiledMethod> parse(byte[] classFile) {
    var model = ClassFile.of().parse(classFile);
    var owner = model.thisClass().asInternalName().replace('/', '.');
    return model.methods().stream()
        .flatMap(method -> method.code().stream())
        .map(code -> new CompiledMethod(owner, code.elementList()))
        .toList();
  }

  /** Returns the class without initializing it; {@code Object} for primitives and arrays. */
  static Class<?> load(ClassDesc type) {
    try {
      return type.isClassOrInterface()
          ? Class.forName(
              type.packageName() + "." + type.displayName(),
              false,
              CompiledMethod.class.getClassLoader())
          : Object.class;
    } catch (ClassNotFoundException missing) {
      throw new AssertionError(missing);
    }
  }

  /** Returns the class and the line of an element of the code. */
  String place(int at) {
    for (var element : code.subList(0, at).reversed()) {
      if (element instanceof LineNumber number) {
        return owner + ":" + number.line();
      }
    }
    return owner;
  }

  CodeElement instructionAfter(int at) {
    return code.stream().skip(at + 1L).filter(Instruction.class::isInstance).findFirst().get();
  }
}
