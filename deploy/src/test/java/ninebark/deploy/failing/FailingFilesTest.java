package ninebark.deploy.failing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.MethodTransform;
import java.lang.reflect.AccessFlag;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.PreloadedLibrary;
import ninebark.storagenode.fixture.JvmOptions;
import ninebark.storagenode.fixture.PlantedBugs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Any file operation may fail. {@link Scenario} says what must hold then, and {@link FullDrive}
 * what must hold on a drive that another program has filled.
 */
class FailingFilesTest {
  /** Each of these operations happens in its phase of every scenario. */
  private static final List<String> SAMPLE =
      List.of(
          "ONE_DRIVE,STOP,ENOSPC,ALL,write:system/data/index/rows/#.sst",
          "ONE_DRIVE,START,EMFILE,ALL,open:system/data/index/mirrors",
          "ONE_DRIVE,NEW_KEY,EIO,ONCE,sync:system/data/root.key.new",
          "ONE_DRIVE,DELETIONS,ENOSPC,ONCE,write-hole:system/data/disks/az-#/disk-#/containers/#.nbc",
          "DRIVES,START,ENOSPC,DRIVE,create:d#/index/MANIFEST-#",
          "DRIVES,UPLOADS,EROFS,ONCE,write:d#/index-mirror/log-#",
          "ONE_DRIVE,START,ENOSPC,ONCE,sync:system/data/index/log/#/current/raft-meta.tmp",
          "DRIVES,FIRST_START,ENOSPC,ONCE,write:system/data/index/log/#/current/raft-meta.tmp",
          "MEMBER,UPLOADS,ENOSPC,DRIVE,write:system/data/index/log/#/current/log_inprogress_#");

  @TempDir Path folder;

  @Test
  @Tag("gate")
  void a_sample_of_faults_and_full_drives_loses_nothing_and_ends_by_itself() throws Exception {
    var ofFixes =
        Stream.of(Fix.values()).filter(fix -> fix != Fix.LENT_RESERVE).map(fix -> fix.fault);
    var scenarios =
        Plan.scenarios(Stream.concat(SAMPLE.stream(), ofFixes).map(Fault::parse).toList());
    sweep(Stream.concat(scenarios.stream(), Stream.of("BYTES", "INODES")).toList());
  }

  /**
   * Runs the scenarios of the property {@code ninebark.faults}, which are separated by spaces, or
   * else a fault for each kind of operation.
   */
  @Test
  @Tag("soak")
  void chosen_faults_lose_nothing_and_end_by_themselves() throws Exception {
    var chosen = System.getProperty("ninebark.faults", "");
    sweep(chosen.isEmpty() ? List.of() : List.of(chosen.split(" ", -1)));
  }

  @ParameterizedTest
  @EnumSource
  void a_fix_can_still_be_turned_off(Fix fix) {
    assertThat(Path.of("..", fix.source)).content().contains(fix.on);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("soak")
  void a_missing_fix_is_noticed(Fix fix) throws Exception {
    new PlantedBugs(folder).plant(fix.source, fix.on, fix.off);

    assertThatThrownBy(() -> sweep(List.of(fix.fault))).hasMessageContaining(fix.symptom);
  }

  private void sweep(List<String> faults) throws Exception {
    var command = new ArrayList<>(Mounts.running("true"));
    command.addAll(
        List.of(
            "env",
            PreloadedLibrary.compile("failing/failing.c", folder),
            "LANGUAGE=C",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            JvmOptions.ECONOMICAL,
            "--patch-module=java.base=" + patchFileChannel(),
            "-Xmx2g",
            "-XX:MaxDirectMemorySize=4g"));
    Stream.of("ninebark.seed", "ninebark.phases")
        .filter(name -> System.getProperty(name) != null)
        .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
    command.addAll(
        List.of(
            "-cp",
            folder + File.pathSeparator + System.getProperty("java.class.path"),
            Sweep.class.getName(),
            folder.toRealPath().resolve("runs").toString(),
            Path.of("target", "failing").toAbsolutePath().toString()));
    command.addAll(faults);
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      var output =
          process.inputReader().lines().peek(System.out::println).collect(Collectors.joining("\n"));
      assertThat(process.waitFor()).as("%s", output).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * The library takes a file for leaked if a cleaner closes it. But a channel can be collected in
   * the middle of its own {@code close}, so the sweep runs with a channel that locks itself
   * meanwhile.
   */
  private Path patchFileChannel() throws Exception {
    var name = "sun/nio/ch/FileChannelImpl.class";
    var original = ClassFile.of().parse(Path.of(URI.create("jrt:/java.base/" + name)));
    var locking =
        ClassTransform.transformingMethods(
            method -> method.methodName().equalsString("implCloseChannel"),
            MethodTransform.endHandler(
                method -> method.withFlags(AccessFlag.PROTECTED, AccessFlag.SYNCHRONIZED)));
    var module = folder.resolve("java.base");
    Files.createDirectories(module.resolve(name).getParent());
    Files.write(module.resolve(name), ClassFile.of().transformClass(original, locking));
    return module;
  }
}
