package ninebark.bench.load;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.bench.client.ContentPattern;
import ninebark.bench.client.Endpoint;
import ninebark.bench.client.PayloadSigning;
import ninebark.bench.client.RequestSigner;
import ninebark.bench.client.RequestWriter;
import ninebark.bench.client.Transport;
import ninebark.bench.units.ObjectSizes;

/**
 * The cost of the load client itself, signing, sending and reading included, measured against a
 * server that does almost nothing. If a real server is much slower than this, the load test
 * measures the server and not the client.
 */
public record ClientSpeed(double requestsPerSecond, double clientCpuMicros) {
  private static final int KEYS = 2_000;

  /**
   * @param bytes size of each object, sent by PUT or returned by GET
   */
  public static ClientSpeed measure(
      Endpoint endpoint, boolean put, int bytes, int clients, Duration each)
      throws IOException, InterruptedException {
    var objects = new LoadObjects("ninebark-bench", "bench/", 1, new ObjectSizes.Fixed(bytes));
    var steps = new S3Steps(objects, false);
    var plan =
        new WorkloadState(
            objects,
            steps,
            1,
            clients,
            KEYS,
            new AtomicLong(KEYS),
            new AtomicLong(),
            1,
            1,
            1,
            1,
            Mix.DEFAULT);
    var writer =
        new RequestWriter(
            endpoint,
            RequestSigner.of(
                "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/EXAMPLEKEY", "us-east-1"),
            PayloadSigning.SIGNED,
            new ContentPattern(1, bytes));
    var settings =
        new LoadRun.Settings(
            clients,
            Optional.empty(),
            each,
            Optional.of(each),
            0,
            Duration.ofSeconds(10),
            List.of());
    var workload = put ? Workload.PUT : Workload.GET;
    try (var transport = new Transport(1, false)) {
      var ended =
          LoadRun.execute(
              settings, transport, writer, worker -> workload.script(plan, worker), progress -> {});
      if (ended.abortReason().isPresent()) {
        throw new IOException(ended.abortReason().get());
      }
      var run = ended.run();
      return new ClientSpeed(
          run.total().operationsPerSecond(),
          run.clientCpuSeconds() * 1e6 / Math.max(1, run.total().count()));
    }
  }
}
