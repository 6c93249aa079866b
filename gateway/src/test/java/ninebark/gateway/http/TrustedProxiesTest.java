package ninebark.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;
import org.junit.jupiter.api.Test;

class TrustedProxiesTest {
  private static final TrustedProxies PROXIES =
      new TrustedProxies(List.of("10.0.0.0/8", "2001:db8::/32"));

  /** Returns the client's address, and if it uses TLS. */
  private static String origin(String sender, String... headers) throws Exception {
    var all = Headers.builder();
    for (var header : headers) {
      int colon = header.indexOf(':');
      all.add(header.substring(0, colon), header.substring(colon + 1).strip());
    }
    var origin =
        PROXIES.origin(
            new InetSocketAddress(InetAddress.ofLiteral(sender), 1234), false, all.build());
    return ((InetSocketAddress) origin.client()).getAddress().getHostAddress()
        + (origin.isEncrypted() ? " https" : " http");
  }

  @Test
  void a_trusted_proxy_names_its_client() throws Exception {
    assertThat(origin("10.0.0.1")).isEqualTo("10.0.0.1 http");
    assertThat(origin("10.0.0.1", "X-Forwarded-For: 192.0.2.1", "X-Forwarded-Proto: https"))
        .isEqualTo("192.0.2.1 https");
    assertThat(origin("10.0.0.1", "Forwarded: for=\"[2001:470::1]:99\";proto=https;by=10.0.0.1"))
        .isEqualTo("2001:470:0:0:0:0:0:1 https");
    assertThat(origin("2001:db8::5", "X-Forwarded-For: 192.0.2.1:5000, 10.0.0.7"))
        .isEqualTo("192.0.2.1 http");
  }

  @Test
  void other_senders_cannot_name_a_client() throws Exception {
    assertThat(
            origin(
                "192.0.2.9",
                "X-Forwarded-For: 10.0.0.1",
                "X-Forwarded-Proto: https",
                "Forwarded: for=10.0.0.1;proto=https"))
        .isEqualTo("192.0.2.9 http");
  }

  @Test
  void a_client_cannot_hide_behind_headers_that_it_sends_to_a_proxy() throws Exception {
    assertThat(origin("10.0.0.1", "X-Forwarded-For: 127.0.0.1", "X-Forwarded-For: 192.0.2.1"))
        .isEqualTo("192.0.2.1 http");
    assertThat(
            origin("10.0.0.1", "X-Forwarded-Proto: https", "Forwarded: for=192.0.2.1;proto=http"))
        .isEqualTo("192.0.2.1 http");
    for (var forged : List.of("for=127.0.0.1", "for=unknown", "for=_hidden", "by=10.0.0.1")) {
      assertThatThrownBy(
              () -> origin("10.0.0.1", "X-Forwarded-For: 192.0.2.1", "Forwarded: " + forged))
          .isInstanceOf(MalformedRequestException.class);
    }
  }

  @Test
  void a_client_cannot_name_an_address_in_a_host_that_the_proxy_quotes() throws Exception {
    assertThat(origin("10.0.0.1", "Forwarded: host=\"s3.example.org:443\";for=192.0.2.1"))
        .isEqualTo("192.0.2.1 http");
    for (var forged :
        List.of(
            "host=\"x;for=127.0.0.1;a=\";for=192.0.2.1",
            "for=192.0.2.1;host=\"x,for=127.0.0.1;proto=https;a=\"",
            "host=\"x\\\";for=127.0.0.1;a=\\\"\";for=192.0.2.1")) {
      assertThatThrownBy(() -> origin("10.0.0.1", "Forwarded: " + forged))
          .as(forged)
          .isInstanceOf(MalformedRequestException.class);
    }
  }

  @Test
  void malformed_ranges_are_refused() {
    assertThatThrownBy(() -> new TrustedProxies(List.of("10.0.0.0/33")))
        .hasMessageContaining("10.0.0.0/33");
  }

  /** Sends bytes to a server that returns the client's address. */
  private static String send(List<String> trusted, byte[]... parts) throws Exception {
    var config =
        new HttpConfig(
            10, Duration.ofSeconds(9), Duration.ofSeconds(9), trusted, HttpConfig.Internal.DEFAULT);
    var server =
        HttpServer.start(
            "test",
            InetSocketAddress.createUnresolved("127.0.0.1", 0),
            config,
            new ClientMemory(1 << 20),
            Optional.empty(),
            new HttpService() {
              @Override
              public void serve(Exchange exchange) {
                exchange.respond(
                    new ResponseHead(200, Headers.EMPTY),
                    exchange.client().toString().getBytes(StandardCharsets.US_ASCII));
              }

              @Override
              public FullResponse reject(Rejection rejection, String message) {
                return new FullResponse(new ResponseHead(400, Headers.EMPTY), new byte[0]);
              }
            });
    try (var socket = new Socket()) {
      socket.connect(server.address());
      socket.setSoTimeout(20_000);
      socket.setTcpNoDelay(true);
      for (var part : parts) {
        socket.getOutputStream().write(part);
      }
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    } catch (IOException reset) {
      return "";
    } finally {
      server.close(Duration.ZERO);
    }
  }

  private static byte[] join(byte[]... parts) {
    var all = new ByteArrayOutputStream();
    for (var part : parts) {
      all.writeBytes(part);
    }
    return all.toByteArray();
  }

  @Test
  void the_proxy_protocol_counts_from_trusted_proxies_only() throws Exception {
    var signature = "0d0a0d0a000d0a515549540a";
    var ipv4 = HexFormat.of().parseHex(signature + "2111000c" + "c00002010a00000113882328");
    var local = HexFormat.of().parseHex(signature + "20000000");
    var version1 = HexFormat.of().parseHex(signature + "11110000");
    var get =
        "GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"
            .getBytes(StandardCharsets.US_ASCII);
    var trusted = List.of("127.0.0.1");
    assertThat(send(trusted, join(ipv4, get))).endsWith("/192.0.2.1:5000");
    var split =
        send(trusted, Arrays.copyOf(ipv4, 7), Arrays.copyOfRange(ipv4, 7, ipv4.length), get);
    assertThat(split).endsWith("/192.0.2.1:5000");
    assertThat(send(trusted, join(local, get))).contains("/127.0.0.1:");
    assertThat(send(trusted, get)).contains("/127.0.0.1:");
    assertThat(send(trusted, join(version1, get))).isEmpty();
    assertThat(send(List.of(), join(ipv4, get))).startsWith("HTTP/1.1 400");
  }
}
