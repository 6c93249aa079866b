package ninebark.deploy.releases;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.instruction.ConstantInstruction.LoadConstantInstruction;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.project.ProjectFiles;

/**
 * Describes the JSON documents that commands and servers send to each other. These are the records
 * whose class literal occurs in the code of a command or an admin endpoint, such as {@code
 * StatusView.class}, because that is how the receiver reads them.
 */
final class AdminDocuments {
  private static final String READERS =
      ".*/ninebark/deploy/((admin|alerts|durability|sizing|status)/.*|.*Command)\\.class";

  /** The type of each value by its path, such as {@code StatusView.disks.*.usedBytes}. */
  private final SortedMap<String, String> types = new TreeMap<>();

  /** The enclosing records of the current path, at which a recursive type ends. */
  private final Set<Class<?>> enclosing = new HashSet<>();

  private AdminDocuments() {}

  /** Returns the type of each value of each document by its path. */
  static SortedMap<String, String> describe() throws IOException, ClassNotFoundException {
    var documents = new AdminDocuments();
    for (var classes : ProjectFiles.classFolders()) {
      try (var files = Files.walk(classes)) {
        for (var file : files.filter(each -> each.toString().matches(READERS)).toList()) {
          for (var name : classLiterals(file)) {
            var type = Class.forName(name, false, AdminDocuments.class.getClassLoader());
            if (type.isRecord()) {
              documents.visit(name.substring(name.lastIndexOf('.') + 1), type);
            }
          }
        }
      }
    }
    return documents.types;
  }

  /** Leaves out the class itself, which is named for its logger. */
  private static List<String> classLiterals(Path file) throws IOException {
    var model = ClassFile.of().parse(file);
    return model.methods().stream()
        .flatMap(method -> method.code().stream())
        .flatMap(code -> code.elementStream())
        .flatMap(element ->
            element instanceof LoadConstantInstruction load
                    && load.constantEntry() instanceof ClassEntry literal
                    && !literal.equals(model.thisClass())
                ? Stream.of(literal.asInternalName().replace('/', '.'))
                : Stream.empty())
        .toList();
  }

  private void visit(String path, Type type) {
    switch (type) {
      case ParameterizedType generic -> {
        var arguments = generic.getActualTypeArguments();
        var raw = (Class<?>) generic.getRawType();
        types.put(
            path,
            raw.getSimpleName()
                + (Map.class.isAssignableFrom(raw) ? " by " + name((Class<?>) arguments[0]) : ""));
        visit(path + ".*", arguments[arguments.length - 1]);
      }
      case Class<?> plain -> {
        types.put(path, name(plain));
        if (plain.isRecord() && enclosing.add(plain)) {
          Stream.of(plain.getDeclaredFields())
              .filter(field -> !Modifier.isStatic(field.getModifiers()))
              .forEach(field -> visit(path + "." + nameInJson(field), field.getGenericType()));
          enclosing.remove(plain);
        }
      }
      default -> throw new AssertionError(path + ": found the unexpected type " + type);
    }
  }

  /** Leaves out the names of our own types, because JSON does not contain them. */
  private static String name(Class<?> type) {
    if (type.isEnum()) {
      return Stream.of(type.getEnumConstants())
          .map(constant -> ((Enum<?>) constant).name())
          .sorted()
          .collect(Collectors.joining(" ", "enum ", ""));
    }
    return type.isRecord() ? "record" : type.getSimpleName();
  }

  private static String nameInJson(Field field) {
    var property = field.getAnnotation(JsonProperty.class);
    return property == null ? field.getName() : property.value();
  }
}
