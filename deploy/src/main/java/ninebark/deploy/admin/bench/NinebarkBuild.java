package ninebark.deploy.admin.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import ninebark.bench.drives.DriveServer;
import ninebark.bench.stores.ComparedStore;
import ninebark.bench.stores.MeasuredStore;
import ninebark.bench.stores.Programs;
import ninebark.bench.stores.Setup;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.admin.cluster.LocalCluster;
import ninebark.deploy.setup.credentials.RootCredentials;

/**
 * A build of Ninebark in {@code bench stores}. Its servers start through the build's own script,
 * because the memory and the JVM options that the script chooses are part of a build's speed.
 */
record NinebarkBuild(String name, String version, Path script, Path jar) implements ComparedStore {
  private static final LocalCluster.Shape CLUSTER =
      new LocalCluster.Shape(3, 3, 0, 4, 0, 0, false, true);

  /** With the default of a quarter of an hour, the deleted uploads would fill the device. */
  private static final String NO_GRACE = "garbage-collection: {grace: 0 s}\n";

  /**
   * Finds the script and the version of a jar, and lets the script make its cache of classes. It
   * would otherwise do that during the first measurement.
   */
  static NinebarkBuild prepare(String name, Path given) throws IOException, InterruptedException {
    var jar = given.toRealPath();
    var script =
        Stream.of("../package/ninebark", "../ninebark")
            .map(place -> jar.resolveSibling(place).normalize())
            .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
            .findFirst()
            .orElseThrow(
                () ->
                    new IOException(
                        jar
                            + ": found no script that starts this jar; expected it in deploy/target"
                            + " of a source tree, or in lib of an installation"));
    var _ = LocalCluster.launcher(script, jar, List.of("make-cache")).inheritIO().start().waitFor();
    return new NinebarkBuild(name, version(jar), script, jar);
  }

  private static String version(Path jar) throws IOException, InterruptedException {
    try (var file = new JarFile(jar.toFile())) {
      var release =
          Optional.ofNullable(file.getManifest())
              .map(Manifest::getMainAttributes)
              .map(main -> main.getValue(Attributes.Name.IMPLEMENTATION_VERSION))
              .filter(version -> !version.endsWith("-SNAPSHOT"));
      return release.isPresent()
          ? "release " + release.get()
          : Programs.commit(jar.getParent()).map("commit "::concat).orElse("an unreleased build");
    }
  }

  @Override
  public boolean supports(Setup setup) {
    return true;
  }

  @Override
  public String description(Setup setup) {
    return version
        + switch (setup) {
          case SYNC, SERVER, HTTPS ->
              ", one server with its default folders as disks, with erasure coding and encryption."
                  + " While rates are measured, it frees the space of deleted objects at once, unlike by default.";
          case CLUSTER -> ", as a cluster of three machines with all roles and four folders each.";
          case DRIVES -> ", on eight modelled drives, with its index outside them.";
        };
  }

  @Override
  public MeasuredStore start(Setup setup, Path folder) throws IOException, InterruptedException {
    var store = create(setup, folder).withLauncher(script, jar);
    try {
      store.startAll();
    } catch (IOException failed) {
      store.stopAll();
      throw failed;
    }
    var processes = new ArrayList<ProcessHandle>();
    for (var member : store.members()) {
      member.process().ifPresent(processes::add);
    }
    var keys = RootCredentials.find(System.getenv(), store.credentials()).orElseThrow();
    return new MeasuredStore(
        store.endpoint(),
        MeasuredStore.keys(keys.accessKey(), keys.secretKey()),
        processes,
        true,
        store::stopAll);
  }

  private static LocalCluster create(Setup setup, Path folder) throws IOException {
    if (setup == Setup.CLUSTER) {
      return LocalCluster.openOrCreate(folder, CLUSTER);
    }
    // Without a grace time, the server commits several times in a second, which would count as
    // flushes.
    var settings = setup == Setup.SYNC ? "" : NO_GRACE;
    if (setup == Setup.HTTPS) {
      var issued = ComparedStore.certificate(folder);
      settings +=
          "tls: [{certificate: \"%s\", key: \"%s\"}]\n"
              .formatted(issued.certificate(), issued.key());
    }
    return LocalCluster.openOrCreateServer(folder, settings);
  }

  /** The settings name the drives already. */
  @Override
  public DriveServer.Starter onDrives(List<Path> mountPoints) {
    return (folder, settings) -> {
      LocalCluster.configureServer(folder, settings, FreePorts.find(2));
      return BenchDrivesCommand.start(LocalCluster.open(folder).withLauncher(script, jar));
    };
  }
}
