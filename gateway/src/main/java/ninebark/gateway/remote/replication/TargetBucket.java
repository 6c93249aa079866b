package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.s3.targets.ComparisonFormat.Request;
import ninebark.gateway.s3.targets.ComparisonFormat.Response;
import ninebark.gateway.s3.targets.ComparisonFormat.Terms;

/** The bucket of a second site, as a comparison sees it. */
interface TargetBucket {
  Response ask(Request request) throws IOException, InterruptedException;

  /** Asks for nothing but the times of the target's process. */
  default Response probe() throws IOException, InterruptedException {
    var terms = new Terms(Instant.EPOCH, Instant.EPOCH, false);
    return ask(new Request(terms, Optional.empty(), List.of(), List.of()));
  }
}
