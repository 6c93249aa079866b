package ninebark.gateway;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.Rejection;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.CorsDocument;
import ninebark.gateway.protocol.document.WebsiteDocument;
import ninebark.gateway.protocol.document.WebsiteDocument.KeyReplacement;
import ninebark.gateway.protocol.document.WebsiteDocument.Pages;
import ninebark.gateway.protocol.document.WebsiteDocument.RedirectAll;
import ninebark.gateway.protocol.document.WebsiteDocument.RoutingRule;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.record.AccessRecord;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.parameter.CorsHeaders;
import ninebark.metadata.Bucket;
import ninebark.storagenode.text.Texts;

/**
 * Serves buckets as static websites to everyone whom their policies allow. Each bucket has its own
 * host: {@code bucket.base-domain}, or a host with the bucket's name. Buckets never share a host,
 * so scripts of one cannot access the pages of another. Threads: safe.
 *
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteHosting.html">Hosting
 *     a static website</a>
 */
record Website(
    WebsiteConfig config,
    RequestPipeline pipeline,
    RequestAuthorizer authorizer,
    BucketDocuments documents,
    InstantSource clock)
    implements HttpService {
  private static final String REDIRECT = "x-amz-website-redirect-location";
  private static final String HTML = "text/html; charset=utf-8";

  @Override
  public void serve(Exchange exchange) {
    pipeline.serve(
        exchange,
        this::serveWebsite,
        (accessRecord, error) -> sendError(exchange, accessRecord, error, Optional.empty()));
  }

  private void serveWebsite(Exchange exchange, AccessRecord accessRecord) throws IOException {
    pipeline.admit(exchange, accessRecord, new Principal.Anonymous());
    var name = bucketName(exchange.headers().first("host").orElse(""));
    var key =
        PercentCoding.decodePath(exchange.target().path().substring(1))
            .orElseThrow(S3Error.INVALID_URI::exception);
    accessRecord.isOfWebsite = true;
    accessRecord.bucket = name;
    accessRecord.key = key;
    var address =
        new Address(Optional.of(name), key.isEmpty() ? Optional.empty() : Optional.of(key));
    switch (exchange.method()) {
      case "GET", "HEAD" -> {
        accessRecord.operation =
            Optional.of(exchange.isHead() ? S3Operation.HEAD_OBJECT : S3Operation.GET_OBJECT);
        serve(exchange, accessRecord, address, key);
      }
      case "OPTIONS" -> {
        accessRecord.operation = Optional.of(S3Operation.PREFLIGHT);
        pipeline
            .anonymous()
            .sendPreflight(exchange, accessRecord, address, QueryParameters.NONE, clock.instant());
      }
      default ->
          throw S3Error.METHOD_NOT_ALLOWED
              .with("Method", exchange.method())
              .with("ResourceType", "OBJECT")
              .withHeader("allow", "GET, HEAD, OPTIONS");
    }
  }

  private String bucketName(String host) {
    return Address.bucketOfHost(host, config.baseDomains())
        .orElseGet(() -> {
          int colon = host.lastIndexOf(':');
          return Texts.lowerCase(colon > host.lastIndexOf(']') ? host.substring(0, colon) : host);
        });
  }

  private void serve(Exchange exchange, AccessRecord accessRecord, Address address, String key)
      throws IOException {
    var bucket =
        authorizer
            .lookUpBucket(address)
            .orElseThrow(() -> S3Error.NO_SUCH_BUCKET.with("BucketName", accessRecord.bucket));
    accessRecord.corsHeaders =
        CorsHeaders.of(
            documents.find(bucket, CorsDocument.KIND), exchange.method(), exchange.headers());
    var website =
        documents
            .find(bucket, WebsiteDocument.KIND)
            .orElseThrow(() ->
                S3Error.NO_SUCH_WEBSITE_CONFIGURATION.with("BucketName", accessRecord.bucket));
    switch (website) {
      case RedirectAll(var host, var protocol) -> {
        var target = exchange.target();
        var query = target.query().isEmpty() ? "" : "?" + target.query();
        redirect(
            exchange,
            accessRecord,
            301,
            protocol.orElse(protocolOf(exchange)) + "://" + host + target.path() + query);
      }
      case Pages pages ->
          new Page(this, exchange, accessRecord, bucket, pages, key, clock.instant()).serve();
    }
  }

  private static String protocolOf(Exchange exchange) {
    return exchange.isEncrypted() ? "https" : "http";
  }

  private void redirect(Exchange exchange, AccessRecord accessRecord, int status, String location) {
    exchange.respond(
        pipeline
            .responses()
            .head(accessRecord, status, Headers.builder().add("location", location).build()),
        new byte[0]);
  }

  /** Returns the request headers that apply to reading a page; all others are ignored. */
  private static Headers readHeaders(Headers headers) {
    var result = Headers.builder();
    for (int i = 0; i < headers.count(); i++) {
      var name = headers.name(i);
      if (name.equals("range") || name.startsWith("if-")) {
        result.add(name, headers.value(i));
      }
    }
    return result.build();
  }

  private record Page(
      Website website,
      Exchange exchange,
      AccessRecord accessRecord,
      Bucket bucket,
      Pages pages,
      String key,
      Instant now) {
    void serve() throws IOException {
      for (var rule : pages.rules()) {
        if (rule.matches(key)) {
          redirectBy(rule);
          return;
        }
      }
      boolean folder = key.isEmpty() || key.endsWith("/");
      try {
        send(read(folder ? key + pages.indexSuffix() : key, readHeaders(exchange.headers())));
      } catch (S3Exception refused) {
        int status = refused.error().status();
        if (status < 400 || status >= 500) {
          throw refused;
        }
        boolean mayBeFolder = !folder && (status == 404 || status == 403);
        if (mayBeFolder && exists(key + "/" + pages.indexSuffix())) {
          website.redirect(exchange, accessRecord, 302, "/" + PercentCoding.encodePath(key) + "/");
          return;
        }
        sendErrorPage(refused);
      }
    }

    private S3Response read(String page, Headers headers) throws IOException {
      return website
          .pipeline
          .anonymous()
          .read(exchange, accessRecord, bucket, page, exchange.isHead(), headers, now);
    }

    private boolean exists(String page) throws IOException {
      try {
        website
            .pipeline
            .anonymous()
            .read(exchange, accessRecord, bucket, page, true, Headers.EMPTY, now);
        return true;
      } catch (S3Exception absent) {
        return false;
      }
    }

    private void send(S3Response response) throws IOException {
      var location = response.headers().first(REDIRECT);
      if (location.isEmpty()) {
        website.pipeline.responses().send(exchange, accessRecord, response);
        return;
      }
      website.redirect(exchange, accessRecord, 301, location.get());
    }

    private void sendErrorPage(S3Exception refused) throws IOException {
      int status = refused.error().status();
      for (var rule : pages.rules()) {
        if (rule.matches(key, status)) {
          redirectBy(rule);
          return;
        }
      }
      if (pages.errorKey().isEmpty()) {
        throw refused;
      }
      accessRecord.errorCode = refused.error().code();
      S3Response page;
      try {
        page = read(pages.errorKey().get(), Headers.EMPTY);
      } catch (S3Exception pageFailure) {
        website.sendError(exchange, accessRecord, refused, Optional.of(pageFailure));
        return;
      }
      website
          .pipeline
          .responses()
          .send(
              exchange,
              accessRecord,
              new S3Response(status, errorHeaders(refused).and(page.headers()), page.body()));
    }

    private void redirectBy(RoutingRule rule) {
      var redirect = rule.redirect();
      var target =
          redirect
              .change()
              .map(change ->
                  switch (change) {
                    case KeyReplacement.Key(var key) -> key;
                    case KeyReplacement.Prefix(var prefix) ->
                        prefix + key.substring(rule.keyPrefix().orElse("").length());
                  })
              .orElse(key);
      website.redirect(
          exchange,
          accessRecord,
          redirect.status(),
          redirect.protocol().orElse(protocolOf(exchange))
              + "://"
              + redirect.hostName().orElse(exchange.headers().first("host").orElse(""))
              + "/"
              + PercentCoding.encodePath(target));
    }
  }

  private static Headers errorHeaders(S3Exception error) {
    return Headers.builder()
        .add("x-amz-error-code", error.error().code())
        .add("x-amz-error-message", error.message())
        .build();
  }

  /**
   * @param errorPageFailure the reason why the website's own error page could not be read
   */
  private void sendError(
      Exchange exchange,
      AccessRecord accessRecord,
      S3Exception error,
      Optional<S3Exception> errorPageFailure) {
    if (exchange.isResponded() || error.error() == S3Error.NOT_MODIFIED) {
      pipeline.responses().sendError(exchange, accessRecord, error);
      return;
    }
    accessRecord.setError(error.error());
    var headers = Headers.builder().add("content-type", HTML);
    for (var extra : error.headers()) {
      headers.add(extra.name(), extra.value());
    }
    var head =
        pipeline
            .responses()
            .head(accessRecord, error.error().status(), headers.build().and(errorHeaders(error)));
    exchange.respond(head, html(head, accessRecord.requestId, error, errorPageFailure));
  }

  private byte[] html(
      ResponseHead head,
      String requestId,
      S3Exception error,
      Optional<S3Exception> errorPageFailure) {
    var title = head.status() + " " + head.reason();
    var text = new StringBuilder("<html>\n<head><title>").append(title);
    text.append("</title></head>\n<body>\n<h1>").append(title).append("</h1>\n<ul>\n");
    describe(text, error);
    item(text, "RequestId", requestId);
    item(text, "HostId", RequestIds.extended(requestId));
    text.append("</ul>\n");
    errorPageFailure.ifPresent(pageFailure -> {
      text.append("<h3>An Error Occurred While Attempting to Retrieve a Custom Error ");
      text.append("Document</h3>\n<ul>\n");
      describe(text, pageFailure);
      text.append("</ul>\n");
    });
    return text.append("<hr/>\n</body>\n</html>\n").toString().getBytes(StandardCharsets.UTF_8);
  }

  private static void describe(StringBuilder text, S3Exception error) {
    item(text, "Code", error.error().code());
    item(text, "Message", error.message());
    for (var extra : error.elements()) {
      item(text, extra.name(), extra.value());
    }
  }

  private static void item(StringBuilder text, String name, String value) {
    text.append("<li>").append(name).append(": ");
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      switch (c) {
        case '<' -> text.append("&lt;");
        case '>' -> text.append("&gt;");
        case '&' -> text.append("&amp;");
        case '"' -> text.append("&#34;");
        case '\'' -> text.append("&#39;");
        default -> text.append(c);
      }
    }
    text.append("</li>\n");
  }

  @Override
  public HttpService.FullResponse reject(Rejection rejection, String message) {
    return pipeline.reject(rejection, message);
  }
}
