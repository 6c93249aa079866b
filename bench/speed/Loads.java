import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import ninebark.bench.load.BenchS3;
import picocli.CommandLine;

/**
 * Runs {@code bench s3} with each line of its input, and answers with a line that has the exit code
 * and the output. A new JVM for each round would spend the round on compiling the client.
 */
final class Loads {
  void main() {
    var answers = System.out;
    for (var line = IO.readln(); line != null; line = IO.readln()) {
      var output = new ByteArrayOutputStream();
      System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
      System.setErr(System.out);
      var load = new BenchS3(_ -> List.of(), System.getenv());
      int code = new CommandLine(load).execute(line.split(" "));
      answers.println(
          "exit " + code + " " + output.toString(StandardCharsets.UTF_8).replace('\n', ' '));
    }
  }
}
