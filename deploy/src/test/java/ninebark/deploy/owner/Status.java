package ninebark.deploy.owner;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.status.Finding;
import ninebark.gateway.services.admin.AdminJson;
import tools.jackson.databind.JsonNode;

/** The document behind {@code ninebark status}, which is all that the owner knows of the store. */
public record Status(JsonNode json) {

  List<Finding> findings() {
    return json.required("findings")
        .valueStream()
        .map(one -> AdminJson.read(one.toString(), Finding.class))
        .toList();
  }

  public List<Finding> warnings() {
    return findings().stream().filter(one -> one.level() != Finding.Level.OK).toList();
  }

  List<String> critical() {
    return findings().stream()
        .filter(one -> one.level() == Finding.Level.CRITICAL)
        .map(Finding::what)
        .toList();
  }

  boolean says(String text) {
    return findings().stream().anyMatch(one -> one.what().contains(text));
  }

  private JsonNode standard() {
    return json.required("classes")
        .valueStream()
        .filter(one -> one.required("names").toString().contains("\"STANDARD\""))
        .findFirst()
        .orElseThrow();
  }

  String codes() {
    return standard().required("scheme").asString();
  }

  int drivesThatUsuallyMayFail() {
    return standard().requiredAt("/tolerance/usualRedundancy").asInt();
  }

  public int drivesThatMayFail() {
    return standard().requiredAt("/tolerance/remainingRedundancy").asInt();
  }

  /** Each machine of the model is an AZ of its own. */
  List<String> machinesThatMayFail() {
    var azs =
        json.required("azs")
            .valueStream()
            .filter(az -> isCluster() && az.required("mayFail").asBoolean())
            .map(az -> az.required("az"))
            .toList();
    return json.required("nodes")
        .valueStream()
        .filter(node -> azs.contains(node.required("az")))
        .map(node -> node.required("node").asString())
        .toList();
  }

  List<String> machinesIn(String az) {
    return json.required("nodes")
        .valueStream()
        .filter(node -> node.required("az").asString().equals(az))
        .map(node -> node.required("node").asString())
        .toList();
  }

  /**
   * Returns true if a note says that the start needs a command after the loss of so many drives,
   * among them that of the data folder.
   */
  public boolean announcesRecoveryAfter(int driveCount) {
    return IntStream.rangeClosed(1, driveCount)
        .anyMatch(count -> says("after the failure of " + count + " drive"));
  }

  boolean isCluster() {
    return !json.required("hasLocalDisks").asBoolean();
  }

  boolean acceptsWrites() {
    return standard().requiredAt("/tolerance/acceptsWrites").asBoolean();
  }

  boolean isMovingData() {
    return json.requiredAt("/work/movingGroups").asInt() > 0;
  }

  public boolean isRepairing() {
    return isMovingData() || !json.requiredAt("/work/repairsByRemainingRedundancy").isEmpty();
  }

  /** Returns true if a disk in this folder counts as working. */
  public boolean uses(Path folder) {
    return disks().stream().anyMatch(disk -> !disk.isOffline && disk.folder.startsWith(folder));
  }

  long usableBytes() {
    return standard().required("usableBytes").asLong();
  }

  record Disk(String id, Path folder, boolean isOffline) {
    boolean isOn(Volume drive) {
      return folder.startsWith(drive.path());
    }
  }

  List<Disk> disks() {
    return json.required("disks")
        .valueStream()
        .map(disk ->
            new Disk(
                disk.required("disk").asString(),
                Path.of(disk.requiredAt("/drive/folder").asString()),
                disk.required("state").asString().equalsIgnoreCase("offline")))
        .toList();
  }

  @Override
  public String toString() {
    return "%s on %d disks, %d drives and the machines %s may fail%s"
        .formatted(
            codes(),
            disks().size(),
            drivesThatMayFail(),
            machinesThatMayFail(),
            findings().stream()
                .map(one -> "\n    %s %s -> %s".formatted(one.level(), one.what(), one.remedy()))
                .collect(Collectors.joining()));
  }
}
