package ninebark.deploy.owner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.PreloadedLibrary;
import ninebark.storagenode.fixture.JvmOptions;
import ninebark.storagenode.fixture.PlantedBugs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A model-based test of what {@code status} reports and advises; {@link History} describes how. */
class OwnerModelTest {

  private static final int THREADS = 4;

  @TempDir Path folder;

  @Test
  @Tag("gate")
  void fixed_histories_keep_all_promises() throws Exception {
    runModel(
        "-XX:TieredStopAtLevel=1",
        List.of(
            Fix.KEPT_HANDOFF_DISKS.script,
            Fix.RENEWED_SHARES.script,
            "21:ONLY_DRIVES:2:LOSE_SYSTEM_DISK+KILL,SWAP_DRIVES+KILL",
            "1:ONLY_DRIVES:6:SWAP_DRIVES,CHOOSE_PARITY+KILL",
            "17:SYSTEM_DISK:2:FOLLOW_NOTES,CANCEL_DRAIN+KILL",
            "1003:SYSTEM_DISK:4:DRAIN_DRIVE+FULL",
            "7:SYSTEM_DISK:4:BREAK_SECTORS,DRAIN_DRIVE",
            "32:SYSTEM_DISK:4:UNPLUG_DRIVES",
            "1006:ONE_FOLDER:3:ADD_DRIVE+KILL,FILL"));
  }

  /** Runs the {@link Script}s of the property, which are separated by spaces, or else 200 seeds. */
  @Test
  @Tag("soak")
  void chosen_histories_keep_all_promises() throws Exception {
    runModel(
        "-XX:+TieredCompilation",
        Optional.ofNullable(System.getProperty("ninebark.history"))
            .map(text -> List.of(text.split(" ", -1)))
            .orElseGet(() -> IntStream.rangeClosed(1, 200).mapToObj(String::valueOf).toList()));
  }

  @ParameterizedTest
  @EnumSource
  void a_fix_can_still_be_turned_off(Fix fix) {
    fix.edits.forEach(
        edit -> assertThat(Path.of("..", edit.source())).content().contains(edit.on()));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("soak")
  void a_missing_fix_is_noticed(Fix fix) throws Exception {
    for (var edit : fix.edits) {
      new PlantedBugs(folder).plant(edit.source(), edit.on(), edit.off());
    }
    assertThatThrownBy(() -> runModel("-Dninebark.patience=180", List.of(fix.script)))
        .hasMessageContaining(fix.symptom);
  }

  private void runModel(String option, List<String> scripts) throws Exception {
    var command = new ArrayList<>(Mounts.running("true"));
    command.addAll(
        List.of(
            "env",
            PreloadedLibrary.compile("drives/bad-sectors.c", folder),
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            option,
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            JvmOptions.ECONOMICAL,
            "-Xmx2g",
            "-XX:MaxDirectMemorySize=4g",
            "-cp",
            folder + File.pathSeparator + System.getProperty("java.class.path"),
            OwnerModel.class.getName(),
            folder.toRealPath().resolve("racks").toString(),
            Path.of("target", "owner").toAbsolutePath().toString(),
            String.valueOf(THREADS)));
    command.addAll(scripts);
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      var output =
          process.inputReader().lines().peek(System.out::println).collect(Collectors.joining("\n"));
      assertThat(process.waitFor()).as("%s", output).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
