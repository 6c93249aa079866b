package ninebark.gateway.services.minio;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** The calls behind {@code mc ilm tier}. Threads: safe. */
record IlmTierEndpoints(Supplier<TierAdmin> tiers) {
  private static final Pattern OF_TIER = Pattern.compile("(GET|POST|DELETE) tier/([^/]+)");
  private static final S3Response DONE = S3Response.of(204, Headers.EMPTY);

  /** Adds the endpoints by method and name. */
  void addTo(Map<String, Endpoint> endpoints) {
    endpoints.put("PUT tier", changing(this::add));
    endpoints.put("GET tier", this::list);
    endpoints.put("GET tier-stats", this::usage);
  }

  /** Returns the endpoint for a method and a path that ends with the name of a tier. */
  Optional<Endpoint> find(String methodAndName) {
    return Optional.of(OF_TIER.matcher(methodAndName))
        .filter(Matcher::matches)
        .map(found ->
            changing(call -> {
              var name = found.group(2);
              switch (found.group(1)) {
                case "DELETE" ->
                    tiers.get().remove(name, call.optional("force").equals(Optional.of("true")));
                case "POST" -> changeKey(call, name);
                default -> tiers.get().verify(name);
              }
              return DONE;
            }));
  }

  /** A tier is a place for data, so it needs the right to add disks. */
  private static Endpoint changing(Endpoint endpoint) {
    return call -> {
      call.authorize(AdminAction.MANAGE_DISKS);
      try {
        return endpoint.serve(call);
      } catch (IOException refused) {
        throw MinioCall.invalid(Failures.describe(refused));
      }
    };
  }

  private S3Response add(MinioCall call) throws IOException {
    var given = call.secretJson();
    var place =
        switch (text(given, "Type")) {
          case "s3" -> given.path("S3");
          case "minio" -> given.path("MinIO");
          default ->
              throw S3Error.NOT_IMPLEMENTED.because(
                  "A tier needs the type s3 or minio. Google Cloud Storage works as s3, with an HMAC key.");
        };
    var url =
        String.join(
            "/",
            Texts.withoutTrailing('/', text(place, "Endpoint")),
            text(place, "Bucket"),
            PercentCoding.encode(Texts.withoutLeading('/', text(place, "Prefix")))
                .replace("%2F", "/"));
    tiers
        .get()
        .add(
            new TierAdmin.Settings(
                text(given, "Name"),
                url,
                text(place, "AccessKey"),
                text(place, "SecretKey"),
                Optional.of(text(place, "StorageClass")).filter(name -> !name.isEmpty()),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()),
            call.caller().accessKeyId());
    return DONE;
  }

  private static String text(JsonNode document, String name) {
    return document.path(name).asString("");
  }

  private void changeKey(MinioCall call, String name) throws IOException {
    var given = call.secretJson();
    var tier =
        tiers.get().list().stream()
            .filter(each -> each.name().equals(name))
            .findFirst()
            .orElseThrow(() -> new IOException("unknown tier '" + name + "'"));
    tiers
        .get()
        .add(
            TierAdmin.Settings.of(name, tier.url(), text(given, "access"), text(given, "secret")),
            call.caller().accessKeyId());
  }

  private S3Response list(MinioCall call) throws IOException {
    call.authorize(AdminAction.GET_STATUS);
    var list = JsonNodeFactory.instance.arrayNode();
    for (var tier : tiers.get().list()) {
      var address = StoreAddress.parse("tier", URI.create(tier.url()));
      list.addObject()
          .put("Version", "v1")
          .put("Type", "s3")
          .put("Name", tier.name())
          .putObject("S3")
          .put("Endpoint", address.endpoint().toString())
          .put("AccessKey", tier.accessKeyId())
          .put("SecretKey", "REDACTED")
          .put("Bucket", address.bucket())
          .put("Prefix", address.folder())
          .put("StorageClass", tier.providerClass().orElse(""));
    }
    return MinioCall.response(list);
  }

  private S3Response usage(MinioCall call) throws IOException {
    call.authorize(AdminAction.GET_STATUS);
    var list = JsonNodeFactory.instance.arrayNode();
    tiers
        .get()
        .usage()
        .forEach((name, usage) ->
            list.addObject()
                .put("Name", name)
                .put("Type", "s3")
                .putObject("Stats")
                .put("totalSize", usage.remoteBytes())
                .put("numVersions", usage.versionCount())
                .put("numObjects", usage.currentCount()));
    return MinioCall.response(list);
  }
}
