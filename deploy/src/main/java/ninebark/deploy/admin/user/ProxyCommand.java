package ninebark.deploy.admin.user;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.zip.CRC32;
import ninebark.deploy.admin.client.GatewayOptions;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Finds out what a proxy changes in requests, which then have wrong signatures. */
@Command(
    name = "proxy",
    description = {
      "Check whether clients can reach the store through a proxy.",
      "",
      "It sends signed requests to the address that clients use, and shows what arrives in another"
          + " form. Uploads of 2 MiB go to a temporary bucket.",
      "",
      "Example:",
      "  ninebark check proxy --endpoint https://s3.example.org",
      ""
    })
public final class ProxyCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** No bucket has this name, because it ends with a dash. */
  private static final String BUCKET = "/ninebark-doctor-";

  private static final int UPLOAD_BYTES = 2 << 20;

  /** Checksum of zeros, which clients send after the body. */
  private static final String TRAILER = "x-amz-checksum-crc32";

  private static final int TOO_LARGE = 413;

  /** The settings of common proxies that end a change. */
  private enum Remedy {
    HOST(
        """
        The proxy must pass on the header Host:
          nginx    proxy_set_header Host $http_host;
          Traefik  passHostHeader: true, in the service's loadBalancer
          Caddy    header_up Host {hostport}, in reverse_proxy
          Apache   ProxyPreserveHost On
        """),
    PATH(
        """
        The proxy must pass on the path as it is, or keys such as 'a//b' fail:
          nginx    no path, not even a slash, after the address in proxy_pass
          Traefik  entryPoints.NAME.http.sanitizePath: false, in the static configuration
          Caddy    no handle_path, uri or rewrite before reverse_proxy
          Apache   nocanon after ProxyPass, AllowEncodedSlashes NoDecode, and MergeSlashes Off
        """),
    ESCAPED_SLASH(
        """
        The proxy must accept escaped slashes:
          Traefik  entryPoints.NAME.http.encodedCharacters.allowEncodedSlash: true
          Apache   AllowEncodedSlashes NoDecode
        """),
    UNDERSCORES(
        """
        The proxy must pass on headers with an underscore:
          nginx    ignore_invalid_headers off; in 'server'
        """),
    SIZE(
        """
        The proxy must not limit the size of uploads:
          nginx    client_max_body_size 0;
          Traefik  no middleware 'buffering' with maxRequestBodyBytes
          Caddy    no max_size in request_body
          Apache   LimitRequestBody 0
        """);

    private final String text;

    Remedy(String text) {
      this.text = text;
    }
  }

  private final Set<Remedy> remedies = EnumSet.noneOf(Remedy.class);

  @Mixin private GatewayOptions gateway;
  @Spec private CommandSpec spec;

  /**
   * A request that proxies are known to change.
   *
   * @param target path and query as they are sent
   */
  private record Check(String name, String method, String target, Headers headers) {}

  private static final List<Check> CHECKS =
      List.of(
          new Check("host", "GET", "/", Headers.EMPTY),
          new Check("escaped slash", "GET", BUCKET + "/a%2Fb", Headers.EMPTY),
          new Check("double slash", "GET", BUCKET + "/a//b", Headers.EMPTY),
          new Check("space and plus", "GET", BUCKET + "/a%20b%2Bc", Headers.EMPTY),
          new Check("dots", "GET", BUCKET + "/a/../b/.", Headers.EMPTY),
          new Check(
              "query", "GET", BUCKET + "?list-type=2&prefix=a%20b%2Fc&delimiter=", Headers.EMPTY),
          new Check("method", "DELETE", BUCKET + "/a", Headers.EMPTY),
          new Check(
              "headers",
              "GET",
              BUCKET + "/a",
              Headers.builder()
                  .add("cache-control", "no-cache")
                  .add("range", "bytes=0-9")
                  .add("x-amz-meta-a_b", "c")
                  .build()));

  @Override
  public Integer call() throws IOException, InterruptedException {
    var key = gateway.key();
    var table = new Table("check", "result");
    boolean isSound = true;
    for (var check : CHECKS) {
      isSound &= report(table, check, problem(check, key));
    }
    isSound &= checkUploads(table, key);
    var out = spec.commandLine().getOut();
    out.print(table.text());
    remedies.forEach(remedy -> out.print("\n" + remedy.text));
    out.flush();
    return isSound ? 0 : 1;
  }

  private static boolean report(Table table, Check check, Optional<String> problem) {
    table.row(check.name(), problem.orElse("ok"));
    return problem.isEmpty();
  }

  /** Uploads an object as clients do: with its length, and in chunks with a checksum at the end. */
  private boolean checkUploads(Table table, ClientKey key)
      throws IOException, InterruptedException {
    var bucket = "/ninebark-doctor-" + UUID.randomUUID();
    var create = new Check("new bucket", "PUT", bucket, Headers.EMPTY);
    if (!report(table, create, problem(create, key))) {
      return false;
    }
    var sized = new Check("upload of 2 MiB", "PUT", bucket + "/upload", Headers.EMPTY);
    var chunked =
        new Check(
            "upload in chunks",
            "PUT",
            bucket + "/upload",
            Headers.builder()
                .add("content-encoding", "aws-chunked")
                .add("x-amz-decoded-content-length", Integer.toString(UPLOAD_BYTES))
                .add("x-amz-trailer", TRAILER)
                .build());
    try {
      boolean isSound =
          report(
              table,
              sized,
              uploadProblem(sized, at -> request(sized, key, at, new byte[UPLOAD_BYTES])));
      return report(table, chunked, uploadProblem(chunked, at -> requestInChunks(chunked, key, at)))
          && isSound;
    } finally {
      var _ = problem(new Check("", "DELETE", bucket + "/upload", Headers.EMPTY), key);
      var _ = problem(new Check("", "DELETE", bucket, Headers.EMPTY), key);
    }
  }

  /**
   * A proxy that refuses the size may close the connection before its response is read. Only then
   * is the upload announced with 'Expect: 100-continue', because behind Traefik, the JDK's client
   * sometimes misses the end of such an exchange.
   */
  private Optional<String> uploadProblem(Check check, Function<URI, HttpRequest.Builder> request)
      throws IOException, InterruptedException {
    try {
      return problem(check, request);
    } catch (IOException closed) {
      return problem(check, at -> request.apply(at).expectContinue(true));
    }
  }

  private static URI target(URI endpoint, Check check) {
    return URI.create(endpoint.getScheme() + "://" + endpoint.getRawAuthority() + check.target());
  }

  private static HttpRequest.Builder request(Check check, ClientKey key, URI at, byte[] body) {
    return key.request("s3", check.method(), target(at, check), check.headers(), body);
  }

  private static HttpRequest.Builder requestInChunks(Check check, ClientKey key, URI at) {
    var data = new byte[UPLOAD_BYTES];
    var crc = new CRC32();
    crc.update(data);
    var checksum =
        Base64.getEncoder()
            .encodeToString(ByteBuffer.allocate(4).putInt((int) crc.getValue()).array());
    var body = new ByteArrayOutputStream();
    body.writeBytes((Integer.toHexString(UPLOAD_BYTES) + "\r\n").getBytes(US_ASCII));
    body.writeBytes(data);
    body.writeBytes(("\r\n0\r\n" + TRAILER + ":" + checksum + "\r\n\r\n").getBytes(US_ASCII));
    return key.request(
        key.signer("s3"),
        check.method(),
        target(at, check),
        check.headers(),
        "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
        // Of unknown length, so that the request has 'Transfer-Encoding: chunked'.
        HttpRequest.BodyPublishers.ofInputStream(
            () -> new ByteArrayInputStream(body.toByteArray())));
  }

  private Optional<String> problem(Check check, ClientKey key)
      throws IOException, InterruptedException {
    return problem(check, at -> request(check, key, at, new byte[0]));
  }

  private Optional<String> problem(Check check, Function<URI, HttpRequest.Builder> request)
      throws IOException, InterruptedException {
    // Each check has a connection of its own, as a proxy may close it.
    try (var server = gateway.connect()) {
      var response = server.send(request, TIMEOUT, HttpResponse.BodyHandlers.ofByteArray());
      if (response.headers().firstValue("x-amz-request-id").isEmpty()) {
        if (response.statusCode() == TOO_LARGE) {
          remedies.add(Remedy.SIZE);
          return Optional.of("status 413: the proxy refuses large uploads");
        }
        if (check.target().contains("%2F")
            && (response.statusCode() == 400 || response.statusCode() == 404)) {
          remedies.add(Remedy.ESCAPED_SLASH);
        }
        return Optional.of(
            "status %d from a server that is not Ninebark".formatted(response.statusCode()));
      }
      if (response.statusCode() < 400 || response.body().length == 0) {
        return Optional.empty();
      }
      var error = XmlReader.read(response.body());
      return switch (error.optional("Code").orElse("")) {
        case "NoSuchBucket", "InvalidBucketName", "NoSuchKey" -> Optional.empty();
        case "SignatureDoesNotMatch" -> Optional.of(difference(check, error));
        default ->
            Optional.of(
                "%s: %s"
                    .formatted(
                        error.optional("Code").orElse("no code"),
                        error.optional("Message").orElse("no message")));
      };
    }
  }

  /** Returns the parts of the request that the server received in another form. */
  private String difference(Check check, XmlElement error) throws IOException {
    var received = error.optional("CanonicalRequest").orElse("").lines().toList();
    if (received.size() < 3) {
      return "the signature is wrong";
    }
    var changes = new ArrayList<String>();
    compare("method", check.method(), received.get(0), changes);
    int question = check.target().indexOf('?');
    if (compare(
        "path",
        question < 0 ? check.target() : check.target().substring(0, question),
        received.get(1),
        changes)) {
      remedies.add(Remedy.PATH);
    }
    if (compare(
        "host", "host:" + ClientKey.host(gateway.endpoint()), line("host:", received), changes)) {
      remedies.add(Remedy.HOST);
    }
    for (int i = 0; i < check.headers().count(); i++) {
      var name = check.headers().name(i) + ":";
      if (compare("header", name + check.headers().value(i), line(name, received), changes)
          && name.contains("_")) {
        remedies.add(Remedy.UNDERSCORES);
      }
    }
    return changes.isEmpty()
        ? "the signature is wrong, because of the query or the secret key; received: "
            + received.get(2)
        : String.join("; ", changes);
  }

  private static String line(String start, List<String> received) {
    return received.stream().filter(each -> each.startsWith(start)).findFirst().orElse("nothing");
  }

  /** Notes a difference. Returns true if there is one. */
  private static boolean compare(String part, String sent, String received, List<String> changes) {
    if (sent.equals(received)) {
      return false;
    }
    changes.add("changed %s: sent %s, received %s".formatted(part, sent, received));
    return true;
  }
}
