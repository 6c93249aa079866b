package ninebark.gateway.http;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.gateway.http.error.S3Error;
import ninebark.storagenode.ClientId;

/**
 * The CPU time of one request, counted in steps. A step is about the work of comparing two
 * characters, or four nanoseconds.
 *
 * <p>Code whose cost a client controls declares it with {@link #spend}. An ordinary request stays
 * below one turn, and so touches nothing that other requests share. A costlier one waits in {@link
 * CpuShares} for each further turn, and ends there if its client has left.
 *
 * <p>Parsing takes linear time, and needs no further limit. Matching wildcards takes the product of
 * two lengths, so it also draws on an allowance with {@link #spendOnMatching}.
 *
 * <p>Threads: one at a time.
 */
public final class RequestBudget {
  /** The steps for parsing and checking one byte of a request's head or document. */
  private static final long STEPS_PER_BYTE = 25;

  private static final long STEPS_PER_TURN = 250_000;

  /** Enough to compare a header of 2 KiB with a policy of 20 KiB that consists of wildcards. */
  private static final long MAX_MATCHING_STEPS = 10_000_000;

  private static final ScopedValue<RequestBudget> CURRENT = ScopedValue.newInstance();

  private final Optional<CpuShares> shares;
  private final BooleanSupplier hasLeft;
  private ClientId client = new ClientId("", "");
  private long unpaidSteps;
  private long matchingSteps = MAX_MATCHING_STEPS;

  /** Thrown if matching has used up its allowance. The request must then be denied. */
  public static final class ExceededException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private ExceededException() {
      super("the request exceeds its budget of steps for wildcards", null, false, false);
    }
  }

  RequestBudget(Optional<CpuShares> shares, BooleanSupplier hasLeft) {
    this.shares = shares;
    this.hasLeft = hasLeft;
  }

  /** Returns the budget of this thread's request. Other work gets a new one that never waits. */
  public static RequestBudget current() {
    return CURRENT.isBound() ? CURRENT.get() : new RequestBudget(Optional.empty(), () -> false);
  }

  /** Runs work with this budget as the current one. */
  public void run(Runnable work) {
    ScopedValue.where(CURRENT, this).run(work);
  }

  /** Names the client whose turns the request takes from now on. */
  public void chargeTo(ClientId payer) {
    client = payer;
  }

  /** Declares that so many bytes of a head or a document will be parsed. */
  public void spendOnParsing(long bytes) {
    spend(bytes * STEPS_PER_BYTE);
  }

  /**
   * Declares work, and waits for the turns that it needs.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code SlowDown} if the client has left
   */
  public void spend(long steps) {
    unpaidSteps += steps;
    try {
      for (; shares.isPresent() && unpaidSteps >= STEPS_PER_TURN; unpaidSteps -= STEPS_PER_TURN) {
        if (!shares.get().awaitTurn(client, hasLeft)) {
          throw S3Error.SLOW_DOWN.exception();
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw S3Error.SERVICE_UNAVAILABLE.exception();
    }
  }

  /**
   * Declares work on wildcards or conditions.
   *
   * @throws ExceededException if the allowance does not cover it
   */
  public void spendOnMatching(long steps) {
    if (steps > matchingSteps) {
      matchingSteps = 0;
      throw new ExceededException();
    }
    matchingSteps -= steps;
    spend(steps);
  }

  /** Adds to the allowance for matching, which never grows beyond its first amount. */
  public void allowMatching(long steps) {
    matchingSteps += Math.min(steps, MAX_MATCHING_STEPS - matchingSteps);
  }

  /**
   * Ends long work whose result nobody would receive.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code SlowDown} if the client has left
   */
  public void requireClient() {
    if (hasLeft.getAsBoolean()) {
      throw S3Error.SLOW_DOWN.exception();
    }
  }
}
