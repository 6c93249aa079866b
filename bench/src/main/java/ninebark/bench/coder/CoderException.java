package ninebark.bench.coder;

/** A failure of a coder, with a message for its author. */
public final class CoderException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean isTimeout;

  public CoderException(String message) {
    super(message);
    isTimeout = false;
  }

  public CoderException(String message, Throwable cause) {
    this(message, cause, false);
  }

  public CoderException(String message, Throwable cause, boolean isTimeout) {
    super(message, cause);
    this.isTimeout = isTimeout;
  }

  /** Returns true if the coder was stopped for giving no result, which a busy machine can cause. */
  public boolean isTimeout() {
    return isTimeout;
  }

  /** Describes anything that a coder threw. The author of a Java coder needs its type and place. */
  public static String describe(Throwable thrown) {
    if (thrown instanceof CoderException) {
      return thrown.getMessage();
    }
    var frames = thrown.getStackTrace();
    return "threw " + thrown + (frames.length == 0 ? "" : " at " + frames[0]);
  }
}
