package ninebark.deploy.admin.replicate;

import java.net.URI;
import java.util.List;
import ninebark.gateway.s3.targets.ReplicationTarget;

/** Response of the admin endpoint that lists all buckets for starting and stopping replication. */
record SetupView(List<Source> buckets) {
  SetupView {
    buckets = List.copyOf(buckets);
  }

  /**
   * A bucket of this store.
   *
   * @param hasVersioning false if starting its replication turns versioning on
   * @param targets those that an administrator has added, even if no rule uses them
   */
  record Source(String name, boolean hasVersioning, List<Target> targets) {}

  /**
   * A target, without its access key.
   *
   * @param place as {@link ReplicationTarget#place}
   */
  record Target(String arn, URI endpoint, String place) {
    static Target of(ReplicationTarget target) {
      return new Target(target.arn(), target.endpoint(), target.place());
    }
  }
}
