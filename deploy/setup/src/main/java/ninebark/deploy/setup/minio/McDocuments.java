package ninebark.deploy.setup.minio;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import ninebark.gateway.services.minio.EncryptedBody;
import ninebark.storagenode.failure.Failures;
import tools.jackson.core.JacksonException;

/**
 * Computes the documents that the image's script {@code mc} cannot compute with shell tools. It
 * filters standard input, so that no secret becomes an argument. This is no command for users.
 */
public final class McDocuments {
  public static final String COMMAND = "mc-document";

  private McDocuments() {}

  /** Prints a document, and returns the exit code. */
  public static int run(List<String> arguments) {
    try {
      var document =
          document(arguments, new String(System.in.readAllBytes(), StandardCharsets.UTF_8));
      System.out.write(document.getBytes(StandardCharsets.UTF_8));
      return System.out.checkError() ? 1 : 0;
    } catch (IOException | IllegalArgumentException | JacksonException failed) {
      System.err.println("mc: <ERROR> " + Failures.describe(failed));
      return 1;
    }
  }

  private static String document(List<String> arguments, String input) {
    if (arguments.size() == 4 && arguments.getFirst().equals("anonymous")) {
      return new AnonymousAccess(arguments.get(1), arguments.get(2), arguments.get(3))
          .applyTo(input);
    }
    var keyAndBody = input.split("\n", 2);
    if (arguments.equals(List.of("encrypt")) && keyAndBody.length == 2) {
      return Base64.getEncoder()
          .encodeToString(
              EncryptedBody.encrypt(keyAndBody[0], keyAndBody[1].getBytes(StandardCharsets.UTF_8)));
    }
    throw new IllegalArgumentException(
        "expected 'anonymous ACCESS BUCKET PREFIX' with a policy, or 'encrypt' with a secret key and a body");
  }
}
