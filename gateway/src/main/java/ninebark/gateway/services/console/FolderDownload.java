package ninebark.gateway.services.console;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.Target;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.protocol.archive.TarFormat;
import ninebark.gateway.protocol.request.Address;
import ninebark.storagenode.failure.Backoff;
import ninebark.storagenode.text.Texts;

/**
 * {@code GET /console/download?bucket=&folder=}: sends objects of a folder as one tar archive. Any
 * number of parameters {@code key} and {@code prefix}, relative to the folder, select them.
 *
 * <p>Each listing and each range of an object is an ordinary S3 request of the user, so policies,
 * rates and logs apply as usual. The download holds one page of keys and one range in memory.
 *
 * <p>Threads: one. Invariant: an archive that ends regularly either has every listed object, or has
 * a file that reports the missing ones. Any other failure breaks the download off.
 */
final class FolderDownload {
  private static final int RANGE_BYTES = 4 << 20;
  private static final int SLICE_BYTES = 64 << 10;
  private static final int PAGE_KEYS = 250;
  private static final int MAX_REPORT_CHARS = 200_000;

  /** Memory for a page of the longest keys, and for the report. */
  private static final int TEXT_BYTES = 2 << 20;

  private static final int MAX_ATTEMPTS = 60;
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(4));

  /** The object needs its customer's key, is denied or archived, or was deleted meanwhile. */
  private static final Set<Integer> UNREADABLE = Set.of(400, 403, 404);

  /**
   * The dots of {@code .} and {@code ..}, backslashes, control characters, and what looks like
   * their escapes.
   */
  private static final Pattern UNSAFE =
      Pattern.compile("^\\.\\.?$|[\\\\\\x00-\\x1F]|%(?:[01][0-9A-F]|2[5EF]|5C)");

  /** Sends GET requests to S3 for the user, and fails once the session has ended. */
  interface Requests {
    ResponseHead get(Target target, Headers headers, ByteBuffer body) throws IOException;
  }

  private final Exchange exchange;
  private final Requests requests;
  private final QueryParameters query;
  private final Headers responseHeaders;
  private final String bucketPath;
  private final String folder;
  private final String topDirectory;
  private final ByteBuffer buffer;
  private final StringBuilder report = new StringBuilder();
  private long missingCount;
  private Optional<Exchange.ResponseWriter> out = Optional.empty();

  FolderDownload(
      Exchange exchange, Requests requests, QueryParameters query, Headers responseHeaders) {
    var bucket = query.first("bucket").orElse("");
    if (!exchange.method().equals("GET") || !Pattern.matches("[\\w.-]+", bucket)) {
      throw S3Error.INVALID_REQUEST.because("Expected a GET request with the name of a bucket.");
    }
    if (bucket.equals(Address.RESERVED_BUCKET)) {
      throw S3Error.NO_SUCH_BUCKET.exception();
    }
    if (!exchange.admit() || !exchange.reserve(RANGE_BYTES + TEXT_BYTES)) {
      throw S3Error.SLOW_DOWN.exception();
    }
    this.exchange = exchange;
    this.requests = requests;
    this.query = query;
    this.responseHeaders = responseHeaders;
    bucketPath = "/" + bucket;
    folder = query.first("folder").orElse("");
    // On Windows, a colon would name a drive.
    topDirectory =
        safePath(List.of((bucket + "/" + folder).split("/", 0)).getLast()).replace(':', '_');
    buffer = ByteBuffer.allocate(RANGE_BYTES);
  }

  /** Returns a path that cannot leave its directory. Different names get different paths. */
  private static String safePath(String name) {
    return Arrays.stream(name.split("/", -1))
        .map(part ->
            Texts.replace(
                part,
                UNSAFE,
                found -> "%%%02X".formatted((int) found.charAt(0)) + found.substring(1)))
        .map(part -> part.isEmpty() ? "%2F" : part)
        .collect(Collectors.joining("/"));
  }

  void send(Instant now) throws IOException {
    for (var parameter : query.all()) {
      var name = folder + parameter.value();
      if (parameter.name().equals("prefix")) {
        addAll(name);
      } else if (parameter.name().equals("key") && !name.isEmpty()) {
        add(name);
      }
    }
    if (missingCount > 0) {
      var text =
          ("Objects that could not be read: " + missingCount + ". These are the first:\n" + report)
              .getBytes(StandardCharsets.UTF_8);
      write(TarFormat.header(topDirectory + "-MISSING.txt", text.length, now));
      write(text);
      write(TarFormat.padding(text.length));
    }
    write(TarFormat.end());
    out.orElseThrow().finish();
  }

  private void addAll(String prefix) throws IOException {
    var listing =
        "list-type=2&encoding-type=url&max-keys="
            + PAGE_KEYS
            + "&prefix="
            + PercentCoding.encode(prefix);
    for (var position = Optional.of(""); position.isPresent(); ) {
      require(200, get(new Target(bucketPath, listing + position.get()), Headers.EMPTY));
      var page = document();
      for (var object : page.all("Contents")) {
        add(PercentCoding.decodeQuery(object.required("Key")).orElseThrow());
      }
      position =
          page.optional("NextContinuationToken")
              .map(token -> "&continuation-token=" + PercentCoding.encode(token));
    }
  }

  private void add(String key) throws IOException {
    var target = new Target(bucketPath + "/" + PercentCoding.encodePath(key), "");
    var path = topDirectory + "/" + safePath(key.substring(folder.length()));
    var first = get(target, rangeFrom(0).build());
    if (first.status() == 416) {
      // An empty object has no range.
      first = get(target, Headers.EMPTY);
    }
    if (UNREADABLE.contains(first.status())) {
      missingCount++;
      if (report.length() < MAX_REPORT_CHARS) {
        report.append(path).append(": ").append(document().required("Code")).append('\n');
      }
      return;
    }
    var headers = first.headers();
    var range = headers.first("content-range");
    require(range.isPresent() ? 206 : 200, first);
    long length =
        range
            .map(text -> Long.parseLong(text.substring(text.indexOf('/') + 1)))
            .orElse((long) buffer.limit());
    boolean isDirectory = key.endsWith("/") && length == 0;
    write(
        TarFormat.header(
            isDirectory ? path.substring(0, path.lastIndexOf('/') + 1) : path,
            length,
            headers.first("last-modified").flatMap(HttpDates::parse).orElseThrow()));
    write(buffer);
    for (long offset = buffer.limit(); offset < length; offset += buffer.limit()) {
      // A file must not consist of the ranges of two versions.
      require(
          206,
          get(
              target,
              rangeFrom(offset).add("if-match", headers.first("etag").orElseThrow()).build()));
      write(buffer);
    }
    write(TarFormat.padding(length));
  }

  private static Headers.Builder rangeFrom(long offset) {
    return Headers.builder().add("range", "bytes=" + offset + "-" + (offset + RANGE_BYTES - 1));
  }

  /** Sends a request, and repeats it as any client would while the store asks it to slow down. */
  private ResponseHead get(Target target, Headers headers) throws IOException {
    for (int attempt = 1; ; attempt++) {
      var response = requests.get(target, headers, buffer);
      if (response.status() != 503 || attempt == MAX_ATTEMPTS) {
        return response;
      }
      try {
        Thread.sleep(BACKOFF.pause(attempt - 1));
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the server is stopping");
      }
    }
  }

  private void require(int status, ResponseHead response) throws IOException {
    if (response.status() == 403) {
      throw S3Error.ACCESS_DENIED.because(document().required("Message"));
    }
    if (response.status() == 404 && out.isEmpty()) {
      throw S3Error.NO_SUCH_BUCKET.exception();
    }
    if (response.status() != status) {
      throw new IOException("found status " + response.status() + ", expected " + status);
    }
  }

  private XmlElement document() {
    var bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return XmlReader.read(bytes);
  }

  private void write(byte[] bytes) throws IOException {
    write(ByteBuffer.wrap(bytes));
  }

  private void write(ByteBuffer bytes) throws IOException {
    if (out.isEmpty()) {
      out =
          Optional.of(
              exchange.stream(new ResponseHead(200, responseHeaders), OptionalLong.empty()));
    }
    for (int at = 0; at < bytes.limit(); at += SLICE_BYTES) {
      out.get().write(bytes.slice(at, Math.min(SLICE_BYTES, bytes.limit() - at)));
    }
  }
}
