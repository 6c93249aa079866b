package ninebark.deploy.process;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.status.KeyStatus;
import ninebark.gateway.client.LocalClient;
import ninebark.gateway.record.RequestFailures;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.scrubber.Scrubber;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.wire.StorageNodes;

/** Gives tests in other packages the parts of a running store. */
public record StoreParts(Store store) {
  public Index index() {
    return store.admin.data.index;
  }

  public boolean leadsIndex() {
    return store.admin.data.backend.replica().orElseThrow().isLeader();
  }

  /** Lets this member of a cluster lead the root partition. */
  public void takeLeadership() throws IOException {
    var cluster = store.admin.data.cluster().orElseThrow();
    cluster.indexVoters.transferLeadership(cluster.member.self().name());
  }

  public CurrentClusterMap map() {
    return store.admin.data.map;
  }

  public DataCipher cipher() {
    return store.admin.data.cipher;
  }

  public Stripes stripes() {
    return store.admin.workers.stripes;
  }

  public Scrubber scrubber() {
    return store.admin.workers.scrubber;
  }

  public LocalClient client() {
    return store.admin.s3.localClient();
  }

  public Map<String, AdminEndpoint> endpoints() {
    return store.admin.endpoints(Map.of());
  }

  public Set<String> minioRoutes() {
    return store.s3.gateway.minio().routes();
  }

  public RequestFailures failures() {
    return store.s3.gateway.failures();
  }

  public RootKey rootKey() {
    return store.admin.data.rootKey;
  }

  public KeyStatus keys() {
    return store.admin.keyStatus();
  }

  public String metrics() {
    return store.admin.metrics();
  }

  public StorageNodes nodes() {
    return store.admin.data.cluster().orElseThrow().nodes;
  }
}
