package ninebark.gateway.services.minio;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import tools.jackson.databind.node.ObjectNode;

/** The calls behind {@code mc admin info} and {@code mc quota}. Threads: safe. */
final class StoreEndpoints {
  private static final String ONLINE = "online";
  private static final String OFFLINE = "offline";
  private static final int PAGE = 1_000;

  /** The limit for objects, which MinIO's quotas do not have. */
  private static final String OBJECTS = "objects";

  private final Index index;
  private final Supplier<StoreReport> report;

  StoreEndpoints(Index index, Supplier<StoreReport> report) {
    this.index = index;
    this.report = report;
  }

  /** Adds the endpoints by method and name. */
  void addTo(Map<String, Endpoint> endpoints) {
    endpoints.put("GET info", this::describeStore);
    endpoints.put("GET datausageinfo", this::describeUse);
    endpoints.put("GET get-bucket-quota", this::getQuota);
    endpoints.put("PUT set-bucket-quota", this::setQuota);
  }

  /** The use of all buckets of an account. */
  private record Use(long buckets, long objects, long versions, long bytes) {}

  private S3Response describeStore(MinioCall call) throws IOException {
    call.as("admin:ServerInfo").authorize(AdminAction.GET_STATUS);
    var summary = report.get().summary();
    var described = MinioCall.object().put("mode", ONLINE);
    var use = use(call, MinioCall.object());
    described.putObject("buckets").put("count", use.buckets());
    described.putObject("objects").put("count", use.objects());
    described.putObject("versions").put("count", use.versions());
    described.putObject("usage").put("size", use.bytes());
    var disks = summary.nodes().stream().flatMap(node -> node.disks().stream()).toList();
    long online = disks.stream().filter(StoreReport.Disk::isOnline).count();
    var backend =
        described
            .putObject("backend")
            .put("backendType", "Erasure")
            .put("onlineDisks", online)
            .put("offlineDisks", disks.size() - online)
            .put("standardSCParity", summary.parityCount());
    backend.putArray("totalSets").add(summary.groupCount());
    backend.putArray("totalDrivesPerSet").add(summary.shardCount());
    var servers = described.putArray("servers");
    int number = 0;
    for (var node : summary.nodes()) {
      // A single server has the address that the client uses.
      var server =
          servers
              .addObject()
              .put("state", node.isOnline() ? ONLINE : OFFLINE)
              .put("endpoint", summary.nodes().size() == 1 ? call.host() : node.name())
              .put("uptime", summary.uptime().toSeconds())
              .put("version", summary.version())
              .put("poolNumber", 1);
      var drives = server.putArray("drives");
      for (var disk : node.disks()) {
        describe(drives.addObject(), disk, number++, summary.shardCount());
      }
    }
    return MinioCall.response(described);
  }

  private static void describe(ObjectNode to, StoreReport.Disk disk, int number, int shards) {
    to.put("endpoint", disk.path())
        .put("path", disk.path())
        .put("uuid", disk.id())
        .put("state", disk.isOnline() ? "ok" : OFFLINE)
        .put("healing", disk.isRestoring())
        .put("totalspace", disk.capacityBytes())
        .put("usedspace", disk.usedBytes())
        .put("availspace", Math.max(0, disk.capacityBytes() - disk.usedBytes()))
        // Clients add up the disks whose number is less than the data shards of a stripe.
        .put("pool_index", 0)
        .put("set_index", number / shards)
        .put("disk_index", number % shards);
  }

  /**
   * Adds up the buckets of the caller's account.
   *
   * @param byBucket takes the use of each
   */
  private Use use(MinioCall call, ObjectNode byBucket) throws IOException {
    var sum = new Use(0, 0, 0, 0);
    var after = "";
    while (true) {
      var page = index.query(new Query.ListBuckets(call.caller().account(), "", after, PAGE));
      for (var bucket : page) {
        long objects = index.query(new Query.CountObjects(bucket.id())).objects();
        var all = index.query(new Query.MeasureUse(bucket.id()));
        sum =
            new Use(
                sum.buckets + 1,
                sum.objects + objects,
                sum.versions + all.objects(),
                sum.bytes + all.bytes());
        byBucket
            .putObject(bucket.name().value())
            .put("size", all.bytes())
            .put("objectsCount", objects)
            .put("versionsCount", all.objects());
      }
      if (page.size() < PAGE) {
        return sum;
      }
      after = page.getLast().name().value();
    }
  }

  private S3Response describeUse(MinioCall call) throws IOException {
    call.as("admin:DataUsageInfo").authorize(AdminAction.GET_STATUS);
    var described = MinioCall.object().put("lastUpdate", call.now().toString());
    var use = use(call, described.putObject("bucketsUsageInfo"));
    var disks = report.get().summary().nodes().stream().flatMap(node -> node.disks().stream());
    long capacity = 0;
    long used = 0;
    for (var disk : disks.toList()) {
      capacity += disk.capacityBytes();
      used += disk.usedBytes();
    }
    return MinioCall.response(
        described
            .put("objectsCount", use.objects())
            .put("objectsTotalSize", use.bytes())
            .put("bucketsCount", use.buckets())
            .put("capacity", capacity)
            .put("usedCapacity", used)
            .put("freeCapacity", Math.max(0, capacity - used)));
  }

  /** Returns the bucket of a call. MinIO has no other accounts, so its actions reach none. */
  private Bucket bucket(MinioCall call, String minioAction, AdminAction action) throws IOException {
    call.as(minioAction).authorize(action);
    var bucket = call.bucket(index);
    if (!bucket.owner().equals(call.caller().account())) {
      call.authorize(action);
    }
    return bucket;
  }

  private S3Response getQuota(MinioCall call) throws IOException {
    var bucket = bucket(call, "admin:GetBucketQuota", AdminAction.GET_STATUS);
    var described = MinioCall.object();
    var quota = bucket.quota();
    quota
        .bytes()
        .ifPresent(
            bytes -> described.put("quota", bytes).put("size", bytes).put("quotatype", "hard"));
    quota.objects().ifPresent(objects -> described.put(OBJECTS, objects));
    return MinioCall.response(described);
  }

  /**
   * Sets the limit for bytes, or removes it. The one for objects stays, unless the request has it:
   * MinIO's clients do not know it, a second site does.
   */
  private S3Response setQuota(MinioCall call) throws IOException {
    var bucket = bucket(call, "admin:SetBucketQuota", AdminAction.MANAGE_QUOTAS);
    var given = call.json();
    for (var unsupported : new String[] {"rate", "requests"}) {
      if (given.path(unsupported).asLong(0) > 0) {
        throw S3Error.NOT_IMPLEMENTED.because(
            "quota: found a limit for '" + unsupported + "', expected one for 'size' only");
      }
    }
    long bytes = Math.max(given.path("size").asLong(0), given.path("quota").asLong(0));
    var objects =
        given.has(OBJECTS)
            ? Optional.of(given.path(OBJECTS).asLong(0)).filter(limit -> limit > 0)
            : bucket.quota().objects();
    var quota = new Quota(Optional.of(bytes).filter(limit -> limit > 0), objects);
    var _ = index.submit(new Command.SetQuota(bucket.id(), quota));
    return S3Response.ok();
  }
}
