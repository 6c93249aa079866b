package ninebark.deploy.setup.config;

import com.google.re2j.Pattern;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A receiver of alerts.
 *
 * @param url of the mail or web server; its path may be a secret
 * @param to mail addresses, separated by commas
 * @param secret the password of the user, the token for ntfy, or the key of a webhook's signatures
 * @param authority the authority of the server's certificate, as PEM text or in the configuration
 *     as a file; empty for public ones
 * @param command a program and its arguments
 */
public record ReceiverConfig(
    Kind kind,
    Optional<String> url,
    Optional<String> to,
    Optional<String> from,
    Optional<String> user,
    Optional<String> secret,
    Optional<String> authority,
    Optional<List<String>> command) {

  /** The scheme of a mail server that is reached without TLS. */
  public static final String PLAIN_MAIL = "smtp+plain";

  private static final String HOST = "://[^/?#@\\s]+";
  private static final String MAILBOX = "[\\w.+=%'-]+@[\\w.-]+";
  private static final int MAX_LENGTH = 2_000;

  /** The way in which a receiver is reached, with the form of its URL. */
  public enum Kind {
    MAIL("smtp(s|\\+plain)?" + HOST, "smtp://HOST, smtps://HOST or smtp+plain://HOST"),
    WEBHOOK,
    NTFY("https?" + HOST + "(/[\\w-]+)+", "https://HOST/TOPIC"),
    SLACK,
    HEARTBEAT,
    COMMAND;

    private final Pattern url;
    private final String example;

    Kind() {
      this("https?" + HOST + "(/\\S*)?", "https://HOST/PATH");
    }

    Kind(String url, String example) {
      this.url = Pattern.compile(url);
      this.example = example;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** No refusal quotes a value, because any of them may be a misplaced secret. */
  public ReceiverConfig {
    require(kind != null, "kind: expected mail, webhook, ntfy, slack, heartbeat or command");
    for (var text : List.of(url, to, from, user, secret)) {
      require(text.orElse("").length() <= MAX_LENGTH, "found a value of over 2,000 characters");
    }
    if (kind == Kind.COMMAND) {
      require(
          !command.orElse(List.of()).isEmpty() && url.isEmpty(),
          "command: expected a list of a program and its arguments, and no url");
    } else {
      require(command.isEmpty(), "command: has no effect for the kind " + kind);
      require(
          url.filter(kind.url::matches)
              .filter(text ->
                  HttpAddress.isValid(Pattern.compile("^[^:]+").matcher(text).replaceFirst("http")))
              .isPresent(),
          "url: expected " + kind.example);
    }
    if (kind == Kind.MAIL) {
      require(
          Pattern.matches(MAILBOX + "(, *" + MAILBOX + ")*", to.orElse("")),
          "to: expected mail addresses, separated by commas");
      require(
          from.isEmpty() || Pattern.matches(MAILBOX, from.get()), "from: expected a mail address");
      require(user.isPresent() == secret.isPresent(), "expected both user and secret, or neither");
      require(
          secret.isEmpty() || !url.orElseThrow().startsWith(PLAIN_MAIL),
          "url: expected smtp:// or smtps://, because a password is only sent over TLS");
    } else {
      require(
          to.isEmpty() && from.isEmpty() && user.isEmpty(),
          "only mail has 'to', 'from' and 'user'");
      require(
          secret.isEmpty() || kind == Kind.WEBHOOK || kind == Kind.NTFY,
          "secret: has no effect for the kind " + kind);
    }
  }

  private static void require(boolean condition, String refusal) {
    if (!condition) {
      throw new IllegalArgumentException(refusal);
    }
  }

  /** Returns the URL, which all kinds but a command have. */
  public URI uri() {
    return URI.create(url.orElseThrow());
  }

  /** Returns where the messages go, without any secret. */
  @Override
  public String toString() {
    return command.isPresent()
        ? command.get().getFirst()
        : to.map(addresses -> addresses + " through ").orElse("")
            + uri().getScheme()
            + "://"
            + uri().getRawAuthority();
  }
}
