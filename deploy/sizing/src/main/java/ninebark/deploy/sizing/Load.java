package ninebark.deploy.sizing;

import ninebark.storagenode.file.DeviceClass;

/**
 * An amount of work for the drives and the index, and the model that turns it into time.
 *
 * @param seeks requests that go to another place of a drive
 * @param bytes bytes that the drives read or write
 * @param rows rows that are read from the index, which is expected to lie on an SSD
 */
public record Load(double seeks, double bytes, double rows) {
  public static final Load NONE = new Load(0, 0, 0);

  /** The time of one core for a row, with the work that is done with it. */
  private static final double ROW_SECONDS = 10e-6;

  /** Returns the load of so many requests that each transfer these bytes. */
  static Load requests(double count, double bytesEach) {
    return new Load(count, count * bytesEach, 0);
  }

  static Load rows(double count) {
    return new Load(0, 0, count);
  }

  public Load plus(Load other) {
    return new Load(seeks + other.seeks, bytes + other.bytes, rows + other.rows);
  }

  public Load times(double factor) {
    return new Load(seeks * factor, bytes * factor, rows * factor);
  }

  /**
   * Returns the time of all drives together. A hard disk is that of {@code bench drives}, with
   * 7,200 rpm; an SSD is a slow one on SATA.
   */
  public double driveSeconds(DeviceClass deviceClass) {
    return switch (deviceClass) {
      case HDD -> seeks * 8e-3 + bytes / 200e6;
      case FLASH -> seeks * 1e-4 + bytes / 500e6;
    };
  }

  public double indexSeconds() {
    return rows * ROW_SECONDS;
  }
}
