package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Keeps the methods of the product short enough to review. The list of exceptions may only shrink.
 */
@Tag("gate")
class MethodSizesTest {
  private static final int MAX_LINES = 70;
  private static final int MAX_BRANCHES = 20;
  private static final Path EXCEPTIONS = Path.of("src/test/resources/long-methods.txt");
  private static final Set<Tree.Kind> BRANCHES =
      Set.of(
          Tree.Kind.IF,
          Tree.Kind.FOR_LOOP,
          Tree.Kind.ENHANCED_FOR_LOOP,
          Tree.Kind.WHILE_LOOP,
          Tree.Kind.DO_WHILE_LOOP,
          Tree.Kind.CATCH,
          Tree.Kind.CONDITIONAL_AND,
          Tree.Kind.CONDITIONAL_OR,
          Tree.Kind.CONDITIONAL_EXPRESSION);

  private final Set<String> longMethods = new TreeSet<>();

  @Test
  void only_the_listed_methods_have_more_than_70_lines_or_20_branches() throws IOException {
    var compiler = ToolProvider.getSystemJavaCompiler();
    try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var sources = files.getJavaFileObjectsFromPaths(ProjectFiles.mainSources());
      var task =
          (JavacTask) compiler.getTask(null, files, null, List.of("-proc:none"), null, sources);
      for (var unit : task.parse()) {
        new Measurement(unit, Trees.instance(task).getSourcePositions()).scan(unit, null);
      }
    }
    assertThat(longMethods)
        .as("divide a new long method, and delete a shortened one from %s", EXCEPTIONS)
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(EXCEPTIONS));
  }

  /** Finds the long methods of one file. */
  private final class Measurement extends TreeScanner<Void, Void> {
    private final CompilationUnitTree unit;
    private final SourcePositions positions;
    private int branchCount;

    Measurement(CompilationUnitTree unit, SourcePositions positions) {
      this.unit = unit;
      this.positions = positions;
    }

    @Override
    public Void scan(Tree tree, Void unused) {
      int before = branchCount;
      super.scan(tree, null);
      if (tree != null && BRANCHES.contains(tree.getKind())) {
        branchCount++;
      }
      if (tree instanceof MethodTree method
          && (lineCount(method) > MAX_LINES || branchCount - before > MAX_BRANCHES)) {
        var file = Path.of(unit.getSourceFile().getName()).getFileName();
        longMethods.add(file + " " + method.getName());
      }
      return null;
    }

    private long lineCount(Tree tree) {
      var lines = unit.getLineMap();
      return lines.getLineNumber(positions.getEndPosition(unit, tree))
          - lines.getLineNumber(positions.getStartPosition(unit, tree))
          + 1;
    }
  }
}
