import java.nio.file.Path;
import java.util.List;

/**
 * One entry of the queue: the tests of one class that match a tag expression.
 *
 * @param jvm the kind of JVM in which the tests run
 * @param className the binary name of the test class
 * @param tags a JUnit tag expression, such as {@code gate & !soak}
 * @param methods names of the methods to run, in which {@code *} stands for any text
 */
record Job(Jvm jvm, String className, String tags, List<String> methods) {
  /**
   * What a JVM is started with and cannot change later. Jobs with equal values can share a JVM.
   *
   * @param module the path of the Maven module, which decides the class path
   * @param hasSplitIndex whether {@code TestStore} starts a cluster with a split index
   */
  record Jvm(String module, boolean hasSplitIndex) {
    /** Returns the top-level folder of the module, in which its tests run. */
    String folder() {
      return Path.of(module).getName(0).toString();
    }
  }

  /**
   * Returns the name in reports and in the table of durations, such as {@code deploy/PacksTest}.
   */
  String name() {
    var simpleName = className.substring(className.lastIndexOf('.') + 1);
    return jvm.folder() + "/" + simpleName + (jvm.hasSplitIndex() ? "+split" : "");
  }
}
