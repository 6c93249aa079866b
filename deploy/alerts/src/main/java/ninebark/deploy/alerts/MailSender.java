package ninebark.deploy.alerts;

import com.google.re2j.Pattern;
import jakarta.mail.Authenticator;
import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.PasswordAuthentication;
import jakarta.mail.Session;
import jakarta.mail.URLName;
import jakarta.mail.internet.MimeMessage;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Date;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import javax.net.ssl.SSLSocketFactory;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.http.client.AddressRule;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.failure.Failures;
import org.eclipse.angus.mail.smtp.SMTPTransport;

/**
 * Sends a message by SMTP. The scheme {@code smtp} requires STARTTLS, and {@code smtps} begins with
 * TLS. Both verify the certificate and its name, and never fall back to plain text.
 */
final class MailSender {
  private static final int SUBMISSION_PORT = 587;
  private static final int TLS_PORT = 465;
  private static final int RELAY_PORT = 25;

  private MailSender() {}

  static void send(ReceiverConfig to, Alert alert) throws IOException, GeneralSecurityException {
    var server = to.uri();
    var host = server.getHost();
    boolean isTls = server.getScheme().equals("smtps");
    boolean isPlain = server.getScheme().equals(ReceiverConfig.PLAIN_MAIL);
    int usualPort = isTls ? TLS_PORT : isPlain ? RELAY_PORT : SUBMISSION_PORT;
    int port = server.getPort() < 0 ? usualPort : server.getPort();
    var tls = DestinationConfig.tls(to.authority()).getSocketFactory();
    var session = session(to, Optional.of(tls).filter(_ -> !isTls && !isPlain));
    // The library takes the name for the certificate from the address, and must not look it up.
    var address = InetAddress.getByAddress(host, AddressRule.DECLARED.resolve(host).getAddress());
    try (var socket = new LimitedSocket();
        var transport = new SMTPTransport(session, new URLName("smtp://" + host))) {
      socket.connect(new InetSocketAddress(address, port), (int) AlertSender.TIMEOUT.toMillis());
      transport.connect(isTls ? tls.createSocket(socket, host, port, true) : socket);
      var message = message(session, to, alert);
      transport.sendMessage(message, message.getAllRecipients());
    } catch (MessagingException failure) {
      var cause = Optional.ofNullable(failure.getCause()).map(one -> ": " + Failures.describe(one));
      throw new IOException(Failures.describe(failure) + cause.orElse(""), failure);
    }
  }

  private static Session session(ReceiverConfig to, Optional<SSLSocketFactory> startTls) {
    var settings = new Properties();
    settings.setProperty("mail.from", sender(to));
    settings.setProperty("mail.smtp.auth", Boolean.toString(to.user().isPresent()));
    // A server that has accepted the message may hang up without a farewell.
    settings.setProperty("mail.smtp.quitwait", "false");
    if (startTls.isPresent()) {
      settings.setProperty("mail.smtp.starttls.enable", "true");
      settings.setProperty("mail.smtp.starttls.required", "true");
      settings.putAll(Map.of("mail.smtp.ssl.socketFactory", startTls.get()));
    }
    return Session.getInstance(
        settings,
        new Authenticator() {
          @Override
          protected PasswordAuthentication getPasswordAuthentication() {
            return new PasswordAuthentication(to.user().orElse(""), to.secret().orElse(""));
          }
        });
  }

  /** Providers usually accept only the address of the account as the sender. */
  private static String sender(ReceiverConfig to) {
    return to.from()
        .or(() -> to.user().filter(user -> user.contains("@")))
        .orElse(Pattern.compile(",.*").matcher(to.to().orElseThrow()).replaceFirst(""));
  }

  private static MimeMessage message(Session session, ReceiverConfig to, Alert alert)
      throws MessagingException {
    var message = new MimeMessage(session);
    message.setFrom();
    message.setRecipients(Message.RecipientType.TO, to.to().orElseThrow());
    message.setSubject(alert.title(), "UTF-8");
    message.setSentDate(Date.from(alert.time()));
    message.setText(alert.text() + "\n", "UTF-8");
    message.setHeader("Auto-Submitted", "auto-generated");
    message.saveChanges();
    message.setHeader(
        "Message-ID",
        "<" + alert.id() + Pattern.compile(".*@").matcher(sender(to)).replaceFirst("@") + ">");
    return message;
  }

  /** Limits the time and the size of all responses, which the library would collect for ever. */
  private static final class LimitedSocket extends Socket {
    private final Deadline end = Deadline.after(AlertSender.TIMEOUT);
    private long readBytes;

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read() throws IOException {
          var one = new byte[1];
          return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          long leftMillis = end.left().toMillis();
          if (leftMillis == 0) {
            throw new IOException(
                "the delivery did not end within " + AlertSender.TIMEOUT.toSeconds() + " s");
          }
          if (readBytes > AlertSender.MAX_RESPONSE_BYTES) {
            throw new IOException("the responses of the mail server do not end");
          }
          setSoTimeout((int) leftMillis);
          int count = in.read(buffer, offset, length);
          readBytes += count;
          return count;
        }
      };
    }
  }
}
