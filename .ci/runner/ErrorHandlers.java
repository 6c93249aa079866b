import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;

/**
 * Lists the handlers of I/O errors and time-outs that no test has reached. {@code .ci/coverage}
 * calls it as {@code ErrorHandlers REPORT TREE EXPLANATIONS MODULE...}, where REPORT is JaCoCo's
 * XML report on the classes that were built in TREE.
 *
 * <p>JaCoCo does not count a catch clause as a branch. So this program finds the clauses in the
 * exception tables of the class files, and looks up whether the line of each has run.
 */
final class ErrorHandlers {
  /** A handler counts if it catches one of these classes, or a subclass. */
  private static final Set<String> ERRORS =
      Set.of(
          IOException.class.getName(),
          UncheckedIOException.class.getName(),
          TimeoutException.class.getName(),
          "org.rocksdb.RocksDBException");

  /**
   * A catch clause.
   *
   * @param source the path of its file below {@code src/main/java}
   * @param method its place as the explanations name it, such as {@code DiskScrub.verify}
   */
  private record Handler(String source, int line, String method) {
    String place() {
      return source + ":" + line;
    }
  }

  private ErrorHandlers() {}

  public static void main(String[] arguments) throws IOException, XMLStreamException {
    var coveredLines = readCoveredLines(Path.of(arguments[0]));
    var explained = readExplainedMethods(Path.of(arguments[2]));
    var needlessExplanations = new TreeSet<>(explained);
    var summary = new ArrayList<String>();
    int openCount = 0;
    for (var module : List.of(arguments).subList(3, arguments.length)) {
      var handlers = findHandlers(Path.of(arguments[1], module, "target"));
      var unreached = handlers.stream().filter(one -> !coveredLines.contains(one.place())).toList();
      var open = unreached.stream().filter(one -> !explained.contains(one.method())).toList();
      unreached.forEach(one -> needlessExplanations.remove(one.method()));
      open.forEach(
          one -> System.out.printf("%s/src/main/java/%s: %s%n", module, one.place(), one.method()));
      openCount += open.size();
      summary.add(
          "%-13s %3d of %3d handlers are reached, and %d more are explained"
              .formatted(
                  module,
                  handlers.size() - unreached.size(),
                  handlers.size(),
                  unreached.size() - open.size()));
    }
    needlessExplanations.forEach(
        method -> System.out.printf("%s needs no explanation in %s%n", method, arguments[2]));
    summary.forEach(System.out::println);
    System.exit(openCount == 0 ? 0 : 1);
  }

  /** Returns the first word of each line that is no comment. */
  private static Set<String> readExplainedMethods(Path file) throws IOException {
    return Files.readAllLines(file).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> line.split(" ", 2)[0])
        .collect(Collectors.toSet());
  }

  /** Returns the lines with a covered instruction, in the form of {@link Handler#place}. */
  private static Set<String> readCoveredLines(Path report) throws IOException, XMLStreamException {
    var factory = XMLInputFactory.newFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    var lines = new HashSet<String>();
    try (var in = Files.newInputStream(report)) {
      var xml = factory.createXMLStreamReader(in);
      String folder = "";
      String source = "";
      while (xml.hasNext()) {
        if (xml.next() != XMLStreamConstants.START_ELEMENT) {
          continue;
        }
        switch (xml.getLocalName()) {
          case "package" -> folder = xml.getAttributeValue(null, "name");
          case "sourcefile" -> source = folder + "/" + xml.getAttributeValue(null, "name");
          case "line" -> {
            if (!xml.getAttributeValue(null, "ci").equals("0")) {
              lines.add(source + ":" + xml.getAttributeValue(null, "nr"));
            }
          }
          default -> {}
        }
      }
    }
    return lines;
  }

  /** Returns the handlers of a module's product code, in the order of their files and lines. */
  private static Set<Handler> findHandlers(Path target) throws IOException {
    var handlers =
        new TreeSet<>(Comparator.comparing(Handler::source).thenComparing(Handler::line));
    var classPath = new ArrayList<>(List.of(target.resolve("classes").toUri().toURL()));
    for (var entry :
        Files.readString(target.resolve("test-class-path")).split(File.pathSeparator)) {
      classPath.add(Path.of(entry.strip()).toUri().toURL());
    }
    try (var loader = new URLClassLoader(classPath.toArray(URL[]::new));
        var files = Files.walk(target.resolve("classes"))) {
      for (var file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        var type = ClassFile.of().parse(file);
        for (var method : type.methods()) {
          var name = method.methodName().stringValue().replaceAll("^lambda\\$|\\$\\d+$", "");
          for (int line : method.code().map(code -> handlerLines(code, loader)).orElse(List.of())) {
            handlers.add(new Handler(sourceOf(type), line, outerName(type) + "." + name));
          }
        }
      }
    }
    return handlers;
  }

  private static List<Integer> handlerLines(CodeModel code, ClassLoader loader) {
    var starts =
        code.exceptionHandlers().stream()
            .filter(handler -> catchesError(handler, loader))
            .map(ExceptionCatch::handler)
            .collect(Collectors.toSet());
    var lines = new ArrayList<Integer>();
    boolean isAtHandler = false;
    for (var element : code) {
      if (element instanceof LabelTarget target && starts.contains(target.label())) {
        isAtHandler = true;
      } else if (element instanceof LineNumber number && isAtHandler) {
        lines.add(number.line());
        isAtHandler = false;
      }
    }
    return lines;
  }

  private static boolean catchesError(ExceptionCatch handler, ClassLoader loader) {
    if (handler.catchType().isEmpty()) {
      return false;
    }
    var name = handler.catchType().get().asInternalName().replace('/', '.');
    try {
      for (Class<?> type = Class.forName(name, false, loader);
          type != null;
          type = type.getSuperclass()) {
        if (ERRORS.contains(type.getName())) {
          return true;
        }
      }
      return false;
    } catch (ClassNotFoundException missing) {
      throw new IllegalStateException("the module's class path lacks " + name, missing);
    }
  }

  private static String sourceOf(ClassModel type) {
    return type.thisClass().asInternalName().replaceAll("\\$.*", "") + ".java";
  }

  private static String outerName(ClassModel type) {
    return type.thisClass().asInternalName().replaceAll(".*/|\\$.*", "");
  }
}
