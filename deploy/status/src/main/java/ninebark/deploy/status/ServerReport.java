package ninebark.deploy.status;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.services.minio.StoreReport;

/**
 * The state of the store in the terms of MinIO's clients. Threads: safe.
 *
 * @param notReady returns why this process cannot serve clients now
 */
public record ServerReport(
    StatusCollector collector, Supplier<List<String>> notReady, String version)
    implements StoreReport {
  @Override
  public List<String> notReadyReasons() {
    return notReady.get();
  }

  @Override
  public Summary summary() {
    var evaluation = collector.evaluate();
    var snapshot = evaluation.snapshot();
    var standard =
        snapshot.classes().stream()
            .filter(one -> one.name().equals(StorageClasses.STANDARD))
            .findFirst()
            .orElseThrow()
            .kind();
    Map<String, List<Disk>> nodes = new TreeMap<>();
    for (var place : snapshot.map().disks()) {
      var disk = snapshot.disk(place.disk());
      nodes
          // In a single server, the nodes are only names.
          .computeIfAbsent(
              snapshot.hasLocalDisks() ? "local" : place.node(), _ -> new ArrayList<>())
          .add(
              new Disk(
                  place.disk().toString(),
                  place.drive().folder(),
                  disk.isReadable(),
                  snapshot.restorations().containsKey(place.disk()),
                  disk.status().usedBytes(),
                  disk.status().capacityBytes()
                      / snapshot
                          .map()
                          .domains()
                          .drive(place.disk())
                          .spaceDivisor(place, disk.status().capacityBytes())));
    }
    return new Summary(
        version,
        Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime()),
        snapshot.map().groups(standard).size(),
        standard.scheme().n(),
        standard.scheme().m(),
        nodes.entrySet().stream()
            .map(node ->
                new Node(
                    node.getKey(),
                    !snapshot.nodesOffline().containsKey(node.getKey()),
                    node.getValue()))
            .toList());
  }
}
