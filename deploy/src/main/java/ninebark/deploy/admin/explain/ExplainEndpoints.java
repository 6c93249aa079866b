package ninebark.deploy.admin.explain;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.deploy.admin.lifecycle.NextAction;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.BucketName;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.failure.Failures;

/**
 * The admin endpoint {@code GET /explain/object?bucket=...&key=...[&version=...][&stripes=...]}.
 * The last parameter lowers the number of stripes that are examined.
 */
public final class ExplainEndpoints {
  static final String OBJECT = "/explain/object";
  static final String BUCKET = "bucket";
  static final String KEY = "key";
  static final String VERSION = "version";
  private static final String STRIPES = "stripes";

  private ExplainEndpoints() {}

  public static Map<String, AdminEndpoint> of(
      Index index,
      Supplier<ClusterMap> map,
      Function<DiskId, Optional<ShardDisk>> disks,
      boolean hasLocalDisks,
      NextAction next) {
    var explainer = new ObjectExplainer(index, map, disks, hasLocalDisks, next);
    return Map.of(
        OBJECT,
        AdminEndpoint.get(AdminAction.INSPECT_OBJECTS, request -> object(explainer, request)));
  }

  private static Response object(ObjectExplainer explainer, Request request) throws IOException {
    var bucket = request.parameter(BUCKET);
    var key = request.parameter(KEY);
    if (bucket.isEmpty() || key.isEmpty()) {
      return Response.error(400, "expected the parameters " + BUCKET + " and " + KEY);
    }
    Optional<VersionSelector> version =
        request
            .parameter(VERSION)
            .map(text -> VersionId.parse(text).<VersionSelector>map(VersionSelector.Exactly::new))
            .orElse(Optional.of(VersionSelector.CURRENT));
    if (version.isEmpty()) {
      return Response.error(404, "there is no such version");
    }
    var stripes = request.parameter(STRIPES);
    if (stripes.filter(text -> !Pattern.matches("[1-9][0-9]{0,8}", text)).isPresent()) {
      return Response.error(
          400, "%s: found '%s', expected a positive number".formatted(STRIPES, stripes.get()));
    }
    int limit =
        Math.min(
            stripes.map(Integer::parseInt).orElse(Integer.MAX_VALUE), ObjectExplainer.MAX_STRIPES);
    try {
      var result =
          explainer.explain(
              new BucketName(bucket.get()), new ObjectKey(key.get()), version.get(), limit);
      return switch (result) {
        case ObjectExplainer.Result.Found(var object) -> Response.json(object);
        case ObjectExplainer.Result.NotFound(var reason) -> Response.error(404, reason);
      };
    } catch (IllegalArgumentException invalidName) {
      return Response.error(400, Failures.describe(invalidName));
    }
  }
}
