package ninebark.deploy.setup.credentials;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import ninebark.storagenode.RootKeys;

/**
 * The bearer token that monitoring needs to read the metrics of a process. It comes from the
 * environment, or from a file of the data folder that the first start creates. Processes may have
 * copies of the same file. A process with the root key derives the token from it, so that a
 * restored data folder gets the same one.
 */
public final class MetricsToken {
  public static final String FILE = "metrics.token";
  public static final String VARIABLE = "NINEBARK_METRICS_TOKEN";

  /** No other key is derived from the root key with this text. */
  private static final String PURPOSE = "METRICS TOKEN";

  private static final Pattern TEXT = Pattern.compile("[!-~]{16,256}");

  private MetricsToken() {}

  /** Returns the token of a process without the root key. */
  public static String obtain(Map<String, String> environment, Path data) throws IOException {
    return obtain(environment, data, PrivateFile::randomKey);
  }

  /** Returns the token of the process with this data folder. */
  public static String obtain(Map<String, String> environment, Path data, RootKeys rootKeys)
      throws IOException {
    return obtain(environment, data, () -> derive(rootKeys.versions().getFirst()));
  }

  private static String obtain(
      Map<String, String> environment, Path data, Supplier<String> newToken) throws IOException {
    var file = data.resolve(FILE);
    var given = environment.getOrDefault(VARIABLE, "");
    var token = given.isEmpty() ? PrivateFile.readOrCreate(file, newToken) : given;
    if (!TEXT.matcher(token).matches()) {
      throw new IOException(
          (given.isEmpty() ? file : VARIABLE)
              + ": expected a token of 16 to 256 characters without spaces");
    }
    return token;
  }

  /** The oldest version of the root key stays when the key is rotated. */
  private static String derive(RootKeys.Version oldest) {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(oldest.key(), "HmacSHA256"));
      return HexFormat.of().formatHex(mac.doFinal(PURPOSE.getBytes(StandardCharsets.US_ASCII)));
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("every Java has HmacSHA256", missing);
    }
  }
}
