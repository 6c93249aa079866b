package ninebark.gateway.access.federation;

import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;

/** Messages of failures for the log. They may quote a server, so their characters are limited. */
final class FailureText {
  private static final int MAX_CHARACTERS = 500;

  private FailureText() {}

  static String of(Exception failure) {
    var message = Texts.printableAscii(Failures.describe(failure));
    return message.substring(0, Math.min(message.length(), MAX_CHARACTERS));
  }
}
