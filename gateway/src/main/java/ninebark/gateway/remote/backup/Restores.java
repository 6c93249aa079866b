package ninebark.gateway.remote.backup;

import java.io.IOException;
import ninebark.gateway.remote.provider.S3Provider;

/** Restores archives into this store, one at a time. Threads: safe. */
public record Restores(RestoreTarget target, Job job) implements AutoCloseable {
  public Restores(RestoreTarget target) {
    this(target, new Job());
  }

  /** Starts a restore, which the job shows. */
  public void start(RestoreRequest request) throws IOException {
    job.start(
        request.toString(),
        transcript -> {
          try (var provider = new S3Provider(request.from())) {
            new StoreRestore(target, request, provider, transcript).run();
          }
        });
  }

  @Override
  public void close() {
    job.close();
  }
}
