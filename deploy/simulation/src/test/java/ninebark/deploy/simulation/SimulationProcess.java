package ninebark.deploy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import ninebark.storagenode.fixture.JvmOptions;

/**
 * Starts the JVM of a simulation.
 *
 * @param folder receives the agent, and the classes with planted bugs
 */
public record SimulationProcess(Path folder, Class<?> agentClass, Class<?> mainClass) {
  /** Packs the classes that the JVM needs before the others. */
  private Path agent() throws IOException {
    var manifest = new Manifest();
    var attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", agentClass.getName());
    attributes.putValue("Can-Retransform-Classes", "true");
    var jar = folder.resolve("agent.jar");
    try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
      var types = new ArrayList<Class<?>>(List.of(SimulatedEdge.class.getDeclaredClasses()));
      types.add(SimulatedEdge.class);
      for (var type : types) {
        var name = type.getName().replace('.', '/') + ".class";
        out.putNextEntry(new JarEntry(name));
        try (var bytes = type.getClassLoader().getResourceAsStream(name)) {
          bytes.transferTo(out);
        }
      }
    }
    return jar;
  }

  /** Runs some processes at once, and returns their output. A failure also shows the advice. */
  public String run(int processCount, List<String> options, List<String> arguments, String advice)
      throws IOException, InterruptedException {
    var agent = agent();
    var command =
        new ArrayList<String>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-javaagent:" + agent + "=" + agent,
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "--add-opens=java.base/java.util.concurrent=ALL-UNNAMED",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",

                // Otherwise the threads of killed processes are never freed.
                "-Djdk.trackAllThreads=false",
                // The order of objects without a hash code of their own must not be random.
                "-XX:+UnlockExperimentalVMOptions",
                "-XX:hashCode=2",
                // The number of event loops depends on it.
                "-XX:ActiveProcessorCount=2",
                JvmOptions.ECONOMICAL,
                "-Xmx2g",
                "-Xshare:auto",
                "-Xlog:disable",
                "-Dlogback.configurationFile=simulation/log.xml",
                "-Dninebark.log=" + System.getProperty("ninebark.log", "OFF"),
                "-cp",
                folder + File.pathSeparator + System.getProperty("java.class.path")));
    command.addAll(options);
    command.add(mainClass.getName());
    command.addAll(arguments);
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    // Each simulated client of a second site would parse the certificates of this machine.
    builder.environment().remove("AWS_CA_BUNDLE");
    var processes = new ArrayList<Process>();
    var readers = new ArrayList<Thread>();
    var text = new StringBuffer();
    try {
      for (int number = 0; number < processCount; number++) {
        var process = builder.start();
        processes.add(process);
        readers.add(Thread.ofVirtual().start(() -> print(process, text)));
      }
      for (var reader : readers) {
        reader.join();
      }
      for (var process : processes) {
        assertThat(process.waitFor()).as("%s%n%s", text, advice).isZero();
      }
      return text.toString();
    } finally {
      processes.forEach(Process::destroyForcibly);
    }
  }

  /** Prints the output of a process at once, because it may take hours. */
  private static void print(Process process, StringBuffer text) {
    process
        .inputReader()
        .lines()
        .forEach(line -> {
          System.out.println(line);
          text.append(line).append('\n');
        });
  }
}
