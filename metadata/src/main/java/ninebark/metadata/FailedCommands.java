package ninebark.metadata;

/**
 * The commands of one partition that got {@link Reply.Failed}. Equal on all replicas that have
 * applied the same entries with the same outcomes.
 *
 * @param checksum identifies the commands by submitter, batch and position
 */
public record FailedCommands(long count, long checksum) {
  public static final FailedCommands NONE = new FailedCommands(0, 0);
}
