package ninebark.scrubber.state;

import java.io.IOException;
import java.util.Base64;
import java.util.Optional;
import ninebark.storagenode.record.RecordCodec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The text of the reports that hold the scrubber's state: a {@link RecordCodec} in Base64. */
public final class ReportFormat {
  private static final Logger LOG = LoggerFactory.getLogger(ReportFormat.class);

  private ReportFormat() {}

  public static <T> String encode(RecordCodec<T> codec, T value) {
    return Base64.getEncoder().encodeToString(codec.encode(value));
  }

  /** Returns empty for a text that cannot be decoded, because that must not stop scrubbing. */
  public static <T> Optional<T> decode(RecordCodec<T> codec, String text) {
    try {
      return Optional.of(codec.decode(Base64.getDecoder().decode(text)));
    } catch (IOException | IllegalArgumentException unreadable) {
      LOG.warn("a row of the scrubber in the index cannot be decoded and is ignored", unreadable);
      return Optional.empty();
    }
  }
}
