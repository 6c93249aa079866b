package ninebark.deploy.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import ninebark.storagenode.trust.ClusterAuthority;
import org.subethamail.smtp.auth.EasyAuthenticationHandlerFactory;
import org.subethamail.smtp.auth.LoginFailedException;
import org.subethamail.smtp.server.SMTPServer;

/** Mail servers of SubEthaSMTP and a web server, which keep what they receive. */
final class Inboxes implements AutoCloseable {
  static final String PASSWORD = "correct-horse";

  final Path authority;
  final List<String> passwords = new CopyOnWriteArrayList<>();

  /** The recipient, the subject and the text of each mail. */
  final List<String> mails = new CopyOnWriteArrayList<>();

  /** The method, the path, the authorization and the body of each accepted request. */
  final List<String> requests = new CopyOnWriteArrayList<>();

  volatile int status = 204;

  private final SSLContext tls;
  private final HttpServer web;
  private final List<SMTPServer> mailServers = new ArrayList<>();

  Inboxes(Path folder) throws IOException {
    var issuer = ClusterAuthority.init(folder.resolve("ca"), new UUID(1, 1), Instant.now());
    var issued =
        issuer.issue(folder, "mail", List.of("localhost"), Duration.ofDays(9), Instant.now());
    authority = issuer.certificateFile();
    var builder = SslContextBuilder.forServer(issued.certificate().toFile(), issued.key().toFile());
    tls = ((JdkSslContext) builder.sslProvider(SslProvider.JDK).build()).context();
    web = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    web.createContext(
        "/",
        exchange -> {
          int answer = status;
          var body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          if (answer < 300) {
            requests.add(
                "%s %s %s %s"
                    .formatted(
                        exchange.getRequestMethod(),
                        exchange.getRequestURI(),
                        exchange.getRequestHeaders().getOrDefault("authorization", List.of()),
                        body));
          }
          exchange.sendResponseHeaders(answer, -1);
          exchange.close();
        });
    web.start();
  }

  String webUrl(String path) {
    return "http://127.0.0.1:" + web.getAddress().getPort() + path;
  }

  /** Starts a mail server for a scheme, and returns its URL. */
  String mailUrl(String scheme) {
    var builder =
        SMTPServer.port(0)
            .bindAddress(InetAddress.getLoopbackAddress())
            .hostName("localhost")
            .authenticationHandlerFactory(
                new EasyAuthenticationHandlerFactory((_, password, _) -> logIn(password)))
            .messageHandler((_, _, to, bytes) -> keep(to, bytes));
    var server =
        (switch (scheme) {
              case "smtp" ->
                  builder.enableTLS().requireTLS().requireAuth().startTlsSocketFactory(tls);
              case "smtps" -> builder.requireAuth().serverSocketFactory(tls);
              default -> builder;
            })
            .build();
    server.start();
    mailServers.add(server);
    return scheme + "://localhost:" + server.getPortAllocated();
  }

  private void logIn(String password) throws LoginFailedException {
    passwords.add(password);
    if (!password.equals(PASSWORD)) {
      throw new LoginFailedException();
    }
  }

  private void keep(String to, byte[] bytes) {
    try {
      var mail = new MimeMessage(null, new ByteArrayInputStream(bytes));
      mails.add(to + " " + mail.getSubject() + "\n" + mail.getContent());
    } catch (IOException | MessagingException malformed) {
      throw new AssertionError(malformed);
    }
  }

  @Override
  public void close() {
    web.stop(0);
    mailServers.forEach(SMTPServer::stop);
  }
}
