package ninebark.deploy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.ClusterIndex;
import ninebark.deploy.process.Store;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.Splitter;
import ninebark.metadata.raft.PartitionedIndex;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;

/** A cluster in the JVM of the test: two storage nodes, and a gateway with the index. */
final class TestCluster implements AutoCloseable {
  private final TestMachines machines;
  private final ClusterIdentity identity;
  private final String gatewayFolder;
  final Store gateway;
  final ClusterIndex replicas;

  /** A connection of its own, as a command has. */
  final PartitionedIndex index;

  private final Splitter splitter;

  /**
   * @param data the data folder of the gateway; the other folders are beside it
   * @param yaml configuration of the gateway besides the cluster and the addresses
   */
  TestCluster(Path data, String yaml, Map<String, String> environment) throws Exception {
    this(data, yaml, environment, new TestMachines(data.getParent()), InstantSource.system());
  }

  /**
   * @param machines those of the folder that contains {@code data}
   */
  TestCluster(
      Path data,
      String yaml,
      Map<String, String> environment,
      TestMachines machines,
      InstantSource clock)
      throws Exception {
    this.machines = machines;
    gatewayFolder = data.getFileName().toString();
    var folder = Files.createDirectories(data.resolveSibling(gatewayFolder + "-cluster"));
    var founders = founders(gatewayFolder);
    founders.forEach(one -> machines.configure(one.folder(), "cluster: {disk-count: 2}\n"));
    machines.configure(
        gatewayFolder,
        "cluster:\n  credentials: \"%s\"\n%s".formatted(folder.resolve("credentials"), yaml));
    machines.setEnvironment(gatewayFolder, environment);
    machines.setClock(gatewayFolder, clock);
    if (ClusterIdentity.existsIn(data)) {
      for (var one : founders.reversed()) {
        machines.start(one.folder(), Map.of());
      }
    } else {
      machines.found(founders);
    }
    gateway = machines.store(gatewayFolder);
    identity = ClusterIdentity.read(data);
    replicas = identity.replicas();
    index = replicas.index(Optional.empty(), clock, new SimpleMeterRegistry());
    splitter = new Splitter(index, replicas.group().replicas());
  }

  /** Returns the members of the cluster whose gateway has this data folder. */
  static List<TestMachines.Founder> founders(String data) {
    return List.of(
        new TestMachines.Founder(data, "gateway-1", "az-1", "gateway,index"),
        new TestMachines.Founder(data + "-cluster/node-1", "node-1", "az-1", "storage"),
        new TestMachines.Founder(data + "-cluster/node-2", "node-2", "az-2", "storage"));
  }

  URI endpoint() {
    return URI.create("http://127.0.0.1:" + gateway.address().getPort());
  }

  /** Splits the index, and returns the partition that begins with this key. */
  Partition split(String bucket, ObjectKey key) throws IOException {
    var from = new KeyPosition(index.findBucket(bucket).orElseThrow().id(), key);
    return switch (index.submit(
        new Command.SplitPartition(from, UUID.randomUUID(), replicas.group().replicas()))) {
      case Reply.SplitPartition.Split(var created) -> created;
      case Reply.SplitPartition.Refused(var reason) -> throw new AssertionError(reason);
    };
  }

  /** Returns a part of SDK clients that splits and merges the index before their requests. */
  ExecutionInterceptor splitting() {
    return new ExecutionInterceptor() {
      @Override
      public void beforeExecution(Context.BeforeExecution call, ExecutionAttributes attributes) {
        var request = call.request();
        // The bucket of a second site may get no other requests of clients.
        var key =
            request instanceof ListObjectVersionsRequest
                ? Optional.of("key-5")
                : request.getValueForField("Key", String.class);
        try {
          var bucket =
              key.isEmpty()
                  ? Optional.<Bucket>empty()
                  : index.findBucket(
                      request.getValueForField("Bucket", String.class).orElseThrow());
          if (bucket.isPresent()) {
            splitter.before(new KeyPosition(bucket.get().id(), new ObjectKey(key.get())));
          }
        } catch (IOException failed) {
          throw new UncheckedIOException(failed);
        }
      }
    };
  }

  @Override
  public void close() {
    System.out.println("index with " + splitter);
    try {
      index.close();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } finally {
      identity.close();
      machines.stop(gatewayFolder);
      machines.close();
    }
  }
}
