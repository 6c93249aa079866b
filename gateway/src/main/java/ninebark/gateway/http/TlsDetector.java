package ninebark.gateway.http;

import com.google.re2j.Pattern;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SniHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Starts TLS on a new connection. A client that speaks plain HTTP is redirected to HTTPS on the
 * same port.
 */
final class TlsDetector extends ByteToMessageDecoder {
  /** First byte of a TLS handshake record (RFC 8446, 5.1). */
  private static final int HANDSHAKE = 22;

  private static final int MAX_CLIENT_HELLO_BYTES = 16 * 1024;
  private static final long HANDSHAKE_TIMEOUT_MILLIS = 10_000;

  /** The first bytes of a plain request; they contain the host header of common clients. */
  private static final int MAX_REQUEST_BYTES = 4 * 1024;

  private static final Pattern TARGET = Pattern.compile("^[A-Z]+ (/[!-~]*) HTTP/1\\.[01]\r\n");
  private static final Pattern HOST =
      Pattern.compile("\r\nhost:[ \\t]*([a-z0-9.:\\[\\]_-]+)[ \\t]*\r\n", Pattern.CASE_INSENSITIVE);

  private static final String TEXT = "This port serves HTTPS. Use https://.";

  /**
   * Makes the {@link Connection} send this response and discard all further input. If the
   * connection were closed at once, a client that is still sending its body would get a reset
   * instead.
   */
  record PlainRequest(String response) {}

  private final ServerCertificates certificates;

  TlsDetector(ServerCertificates certificates) {
    this.certificates = certificates;
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (in.getUnsignedByte(in.readerIndex()) == HANDSHAKE) {
      ctx.pipeline().replace(this, null, new CertificateChoice(certificates));
    } else {
      var request =
          in.toString(
              in.readerIndex(),
              Math.min(in.readableBytes(), MAX_REQUEST_BYTES),
              StandardCharsets.ISO_8859_1);
      in.skipBytes(in.readableBytes());
      ctx.fireUserEventTriggered(new PlainRequest(response(request)));
      ctx.pipeline().remove(this);
    }
  }

  /** Starts TLS with the certificate for the host name that the client asks for. */
  private static final class CertificateChoice extends SniHandler {
    CertificateChoice(ServerCertificates certificates) {
      super(certificates.byHost(), MAX_CLIENT_HELLO_BYTES, HANDSHAKE_TIMEOUT_MILLIS);
    }

    @Override
    protected SslHandler newSslHandler(SslContext context, ByteBufAllocator allocator) {
      var tls = super.newSslHandler(context, allocator);
      // Encrypts each piece into one buffer, instead of one buffer for each record of 16 KiB.
      tls.setWrapDataSize(0);
      return tls;
    }
  }

  private static String response(String request) {
    var target = TARGET.matcher(request);
    var host = HOST.matcher(request);
    return String.join(
        "\r\n",
        target.find() && host.find()
            ? "HTTP/1.1 308 Permanent Redirect\r\nLocation: https://"
                + host.group(1)
                + target.group(1)
            : "HTTP/1.1 400 Bad Request",
        "Content-Type: text/plain",
        "Content-Length: " + TEXT.length(),
        "Connection: close",
        "",
        TEXT);
  }
}
