package ninebark.deploy.sizing;

/**
 * The links of a planned store. Each byte between a process and a drive is sent by one machine and
 * received by another, unless both are the same, and the drives are spread evenly over all
 * machines. Pure.
 *
 * <p>All amounts are bytes between processes and drives, wherever these are.
 */
public record Network(Installation store) {
  /** Protocols take the rest of a link. */
  private static final double USABLE = 0.9;

  /** Returns the part of these bytes that passes from one machine to another. */
  public double betweenNodes(double bytes) {
    return bytes * (1 - 1.0 / store.nodeCount());
  }

  /** Returns the part of these bytes that passes from one AZ to another. */
  public double betweenAzs(double bytes) {
    return store.isCluster() ? bytes * (1 - 1.0 / store.azCount()) : 0;
  }

  double linkBytesPerSecond() {
    return store.networkBitsPerSecond() / Byte.SIZE * USABLE;
  }

  double azBytesPerSecond() {
    return store.azBitsPerSecond() / Byte.SIZE * USABLE;
  }

  /** Returns the time for which these bytes occupy the link of each machine, in each direction. */
  double linkSeconds(double bytes) {
    return betweenNodes(bytes) / store.nodeCount() / linkBytesPerSecond();
  }

  /** Returns the same for the link of each AZ. */
  double azSeconds(double bytes) {
    return betweenAzs(bytes) / store.azCount() / azBytesPerSecond();
  }
}
