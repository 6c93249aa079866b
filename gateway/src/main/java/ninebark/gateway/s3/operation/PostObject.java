package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.ObjectUrl;

/**
 * POST of a browser form: stores the file as PutObject does and responds as the form requests. The
 * form's fields arrive as headers.
 */
record PostObject(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    // No archive is extracted, because the form's policy covers only one key, type and size.
    var stored = new PutObject(backend).handle(request);
    var etag = stored.headers().first("etag").orElse("");
    var redirect =
        request
            .headers()
            .first("success_action_redirect")
            .or(() -> request.headers().first("redirect"))
            .flatMap(PostObject::url);
    if (redirect.isPresent()) {
      return S3Response.of(
          303,
          stored
              .headers()
              .and(
                  Headers.builder()
                      .add("location", withResult(redirect.get(), request, etag))
                      .build()));
    }
    var location = ObjectUrl.of(request, backend.baseDomains());
    var headers = stored.headers().and(Headers.builder().add("location", location).build());
    return switch (request.headers().first("success_action_status").orElse("")) {
      case "200" -> S3Response.of(200, headers);
      case "201" -> created(request, etag, location, headers);
      default -> S3Response.of(204, headers);
    };
  }

  private static S3Response created(
      S3Request request, String etag, String location, Headers headers) {
    var document =
        XmlWriter.plain(256)
            .open("PostResponse")
            .text("Location", location)
            .text("Bucket", request.bucket().name().value())
            .text("Key", request.key().value())
            .text("ETag", etag)
            .close("PostResponse");
    return new S3Response(
        201,
        Headers.builder().add("content-type", "application/xml").build().and(headers),
        new S3Response.Body.Buffered(document.bytes()));
  }

  /** Parses a redirect URL; empty if it is invalid, because S3 ignores it then. */
  private static Optional<URI> url(String text) {
    try {
      var url = new URI(text);
      boolean isHttp =
          "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
      return isHttp && url.getRawAuthority() != null ? Optional.of(url) : Optional.empty();
    } catch (URISyntaxException notAUrl) {
      return Optional.empty();
    }
  }

  private static String withResult(URI url, S3Request request, String etag) {
    var text = url.toASCIIString();
    int fragment = text.indexOf('#');
    var base = fragment < 0 ? text : text.substring(0, fragment);
    return base
        + (url.getRawQuery() == null ? "?" : "&")
        + "bucket="
        + PercentCoding.encode(request.bucket().name().value())
        + "&key="
        + PercentCoding.encode(request.key().value())
        + "&etag="
        + PercentCoding.encode(etag)
        + (fragment < 0 ? "" : text.substring(fragment));
  }
}
