package ninebark.gateway.http.message;

import java.util.Arrays;
import java.util.stream.Collectors;
import ninebark.storagenode.text.Texts;

/** S3's spelling of constants. */
public final class S3Name {
  private S3Name() {}

  /** Returns {@code ListBuckets} for {@code LIST_BUCKETS}. */
  public static String of(Enum<?> constant) {
    return Arrays.stream(constant.name().split("_", -1))
        .map(word -> word.charAt(0) + Texts.lowerCase(word.substring(1)))
        .collect(Collectors.joining());
  }
}
