package ninebark.deploy.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.sigv4.AmzDate;
import ninebark.gateway.access.sigv4.CanonicalRequest;
import ninebark.gateway.access.sigv4.CredentialScope;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.access.sigv4.SigningKey;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.Router;
import ninebark.gateway.protocol.request.S3Operation;

/** A request that is sent exactly as it is, and the ways to change it. Threads: one. */
final class RawRequest {
  private static final String NOT_ASCII = "Ü-Отчёт";
  private static final String HASH = "x-amz-content-sha256";
  private static final String DATE = "x-amz-date";
  private static final String LENGTH = "content-length";

  /** A header or a query parameter. */
  private record Field(String name, String value) {}

  private final Instant now = Instant.now();
  private final String method;
  private final List<Field> query = new ArrayList<>();
  private final List<Field> headers = new ArrayList<>();
  private final List<String> unsigned = new ArrayList<>(List.of(LENGTH, "transfer-encoding"));
  private String path;
  private String body = "";
  private String hash;
  private boolean isPresigned;

  /**
   * @param line in the notation of {@code minio/requests.txt}, without placeholders
   */
  RawRequest(String line) {
    var parts = List.of(line.split(" \\| ", -1));
    var start = parts.getFirst().split("[ ?]", -1);
    method = start[0];
    path = start[1];
    QueryParameters.parse(start.length > 2 ? start[2] : "", 99)
        .orElseThrow()
        .all()
        .forEach(each -> query.add(new Field(each.name(), each.value())));
    for (var part : parts.subList(1, parts.size())) {
      if (part.startsWith("> ")) {
        body = part.substring(2);
      } else {
        headers.add(new Field(part.split(": ", 2)[0], part.split(": ", 2)[1]));
      }
    }
    hash = Sha256.hex(body.getBytes(ISO_8859_1));
    headers.add(new Field("host", "127.0.0.1"));
    headers.add(new Field(DATE, AmzDate.format(now)));
    headers.add(new Field(HASH, hash));
    if (isWrite()) {
      headers.add(new Field(LENGTH, "" + body.length()));
    }
  }

  private boolean isWrite() {
    return method.equals("PUT") || method.equals("POST");
  }

  S3Operation operation() {
    var all = headers(headers);
    return Router.route(method, Address.of(path, all, List.of()), parameters(), all);
  }

  /** Returns the changes that apply to such a request, by their names. */
  Map<String, Consumer<RawRequest>> changes() {
    var changes = new LinkedHashMap<String, Consumer<RawRequest>>();
    changes.put("nothing", _ -> {});
    for (var header : headers) {
      var name = header.name;
      addChanges(changes, name, header, each -> each.headers, Headers.utf8(NOT_ASCII));
      if (!name.equals(LENGTH)) {
        changes.put(name + " unsigned", each -> each.unsigned.add(name));
      }
      if (name.startsWith("x-amz-") && !name.equals(DATE) && !name.equals(HASH)) {
        changes.put(name + " in a presigned query", each -> each.hoist(name));
      }
    }
    for (var parameter : query) {
      addChanges(changes, "?" + parameter.name, parameter, each -> each.query, NOT_ASCII);
    }
    changes.put("?unknown=1 added", each -> each.query.add(new Field("unknown", "1")));
    changes.put("?unknown added", each -> each.query.add(new Field("unknown", "")));
    changes.put("x-amz-unknown added", each -> each.headers.add(new Field("x-amz-unknown", "1")));
    changes.put("request presigned", each -> each.hoist(""));
    changes.put("body unsigned", each -> each.setHash("UNSIGNED-PAYLOAD"));
    if (isWrite()) {
      changes.put("body chunked", RawRequest::chunk);
    }
    if (operation().resource() == S3Operation.Resource.OBJECT) {
      changes.put("key not ASCII", each -> each.path += PercentCoding.encode(NOT_ASCII));
    }
    return changes;
  }

  private static void addChanges(
      Map<String, Consumer<RawRequest>> changes,
      String label,
      Field field,
      Function<RawRequest, List<Field>> list,
      String notAscii) {
    var edits = new LinkedHashMap<String, UnaryOperator<List<String>>>();
    edits.put("missing", _ -> List.of());
    edits.put("repeated", one -> List.of(one.getFirst(), one.getFirst()));
    edits.put("not ASCII", one -> List.of(one.getFirst() + notAscii));
    if (!field.value.isEmpty()) {
      edits.put("empty", _ -> List.of(""));
    }
    if (field.value.matches("[A-Z]+")) {
      edits.put("in lower case", one -> List.of(one.getFirst().toLowerCase(Locale.ROOT)));
    }
    edits.forEach((name, edit) ->
        changes.put(
            label + " " + name,
            request -> {
              var fields = list.apply(request);
              for (var value : edit.apply(remove(fields, field.name))) {
                fields.add(new Field(field.name, value));
              }
            }));
  }

  /** Removes the fields with a name, and returns their values. */
  private static List<String> remove(List<Field> fields, String name) {
    var found = fields.stream().filter(each -> each.name.equals(name)).toList();
    fields.removeAll(found);
    return found.stream().map(Field::value).toList();
  }

  private void setHash(String value) {
    var _ = remove(headers, HASH);
    headers.add(new Field(HASH, value));
    hash = value;
  }

  /** Signs the request in its query, and moves a header there. */
  private void hoist(String name) {
    isPresigned = true;
    remove(headers, name).forEach(value -> query.add(new Field(name, value)));
    headers.removeIf(each -> each.name.equals(DATE) || each.name.equals(HASH));
  }

  private void chunk() {
    var _ = remove(headers, LENGTH);
    headers.add(new Field("transfer-encoding", "chunked"));
    body = (body.isEmpty() ? "" : "%x\r\n%s\r\n".formatted(body.length(), body)) + "0\r\n\r\n";
  }

  private QueryParameters parameters() {
    return new QueryParameters(
        query.stream().map(each -> new QueryParameters.Parameter(each.name, each.value)).toList());
  }

  private static Headers headers(List<Field> fields) {
    var built = Headers.builder();
    fields.forEach(each -> built.add(each.name, each.value));
    return built.build();
  }

  /** Signs and sends the request, and returns the response with one char for each byte. */
  String send(int port, String accessKey, String secretKey) throws IOException {
    var signed = headers.stream().filter(each -> !unsigned.contains(each.name)).toList();
    var text = new StringBuilder(method + " " + path);
    if (isPresigned) {
      var signer = new Signer(accessKey, secretKey, "us-east-1");
      text.append('?')
          .append(
              signer.presign(method, path, parameters(), headers(signed), Duration.ofHours(1), now))
          .append(" HTTP/1.1\r\n");
    } else {
      text.append(
              query.stream()
                  .map(each -> each.name + "=" + PercentCoding.encode(each.value))
                  .collect(Collectors.joining("&", query.isEmpty() ? "" : "?", "")))
          .append(" HTTP/1.1\r\nauthorization: ")
          .append(authorization(signed, accessKey, secretKey))
          .append("\r\n");
    }
    headers.forEach(each -> text.append(each.name).append(": ").append(each.value).append("\r\n"));
    text.append("connection: close\r\n\r\n").append(body);
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(120_000);
      socket.getOutputStream().write(text.toString().getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  private String authorization(List<Field> signed, String accessKey, String secretKey) {
    var date = AmzDate.format(now);
    var scope = new CredentialScope(date.substring(0, 8), "us-east-1", "s3");
    var names = signed.stream().map(Field::name).distinct().sorted().toList();
    var canonical = CanonicalRequest.of(method, path, parameters(), headers(signed), names, hash);
    var signature =
        SigningKey.derive(secretKey, scope)
            .sign(CanonicalRequest.stringToSign(date, scope, canonical));
    return "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s"
        .formatted(
            CanonicalRequest.ALGORITHM, accessKey, scope, String.join(";", names), signature);
  }
}
