package ninebark.gateway.s3.backend;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.protocol.digest.BodyDigests;
import ninebark.gateway.s3.S3Request;

/** Documents in request bodies, with a limited size and verified digests. */
public final class RequestDocument {
  private RequestDocument() {}

  /** Returns the root element of an XML body, or empty if there is no body. */
  public static Optional<XmlElement> read(S3Request request, Backend backend) throws IOException {
    var bytes = bytes(request, backend);
    return bytes.length == 0 ? Optional.empty() : Optional.of(XmlReader.read(bytes));
  }

  public static XmlElement required(S3Request request, Backend backend) throws IOException {
    return read(request, backend).orElseThrow(S3Error.MALFORMED_XML::exception);
  }

  /** Returns the body as text. */
  public static String text(S3Request request, Backend backend) throws IOException {
    return PercentCoding.utf8(ByteBuffer.wrap(bytes(request, backend)))
        .orElseThrow(() -> S3Error.MALFORMED_XML.because("The document is not UTF-8."));
  }

  private static byte[] bytes(S3Request request, Backend backend) throws IOException {
    var bytes = verified(request, backend);
    request.memory().reserveTree(bytes.length);
    RequestBudget.current().spendOnParsing(bytes.length);
    return bytes;
  }

  /** Returns the body, without reserving memory for parsing it. */
  public static byte[] verified(S3Request request, Backend backend) throws IOException {
    int limit = backend.limits().internal().maxDocumentBytes();
    var payload = request.payload();
    var clientDigests = ClientDigests.of(request.headers(), payload);
    if (payload.decodedLength().orElse(0) > limit) {
      throw tooLong(limit);
    }
    long length = payload.decodedLength().orElse(0);
    boolean signed = payload.signedSha256().isPresent();
    try (var digests = new BodyDigests(length, signed, clientDigests.toCompute())) {
      var bytes = new ByteArrayOutputStream();
      var source = payload.source();
      for (var piece = source.next(); piece.hasRemaining(); piece = source.next()) {
        if (bytes.size() + piece.remaining() > limit) {
          throw tooLong(limit);
        }
        digests.update(piece);
        request.memory().reserveBody(piece.remaining());
        var copy = new byte[piece.remaining()];
        piece.get(copy);
        bytes.writeBytes(copy);
      }
      var _ = clientDigests.verify(payload, digests.finish());
      return bytes.toByteArray();
    }
  }

  private static RuntimeException tooLong(int limit) {
    return S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.with("MaxMessageLengthBytes", limit);
  }
}
