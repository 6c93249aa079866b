package ninebark.scrubber.state;

import java.time.Duration;
import ninebark.storagenode.file.DeviceClass;

/**
 * The bytes that a rebuild wrote to drives of one kind, and the time that this took, without the
 * pauses for clients.
 */
public record MeasuredRebuild(DeviceClass deviceClass, long bytes, Duration time) {
  public double bytesPerSecond() {
    return bytes * 1000.0 / time.toMillis();
  }
}
