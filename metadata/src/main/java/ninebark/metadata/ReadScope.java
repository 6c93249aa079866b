package ninebark.metadata;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import ninebark.storagenode.Deadline;

/**
 * Lets the queries of one request share one exchange with the other replicas. Once a replica has
 * confirmed that it has everything that was acknowledged before the request began, it answers the
 * further queries from its rows. The request as a whole stays linearizable, but a query may miss a
 * change that was acknowledged after the first one. So work that waits for a change must not run in
 * a scope.
 *
 * <p>Threads: a scope belongs to the thread that entered it.
 */
public final class ReadScope {
  /**
   * Far shorter than the time after which a running request is authorized again, for which it must
   * see the newest settings.
   */
  private static final Duration LIFETIME = Duration.ofMillis(500);

  private static final ScopedValue<ReadScope> CURRENT = ScopedValue.newInstance();

  private final Deadline end = Deadline.after(LIFETIME);
  private Optional<Index> confirmed = Optional.empty();

  private ReadScope() {}

  /** Runs work in a new scope. */
  public static <T> T call(ScopedValue.CallableOp<T, IOException> work) throws IOException {
    return ScopedValue.where(CURRENT, new ReadScope()).call(work);
  }

  /** Returns true if this replica may answer the thread's query without asking the others. */
  public static boolean hasConfirmed(Index replica) {
    return CURRENT.isBound()
        && CURRENT.get().confirmed.equals(Optional.of(replica))
        && CURRENT.get().end.left().isPositive();
  }

  /** Notes that a replica has answered a linearizable query from its own rows. */
  public static void confirm(Index replica) {
    if (CURRENT.isBound()) {
      CURRENT.get().confirmed = Optional.of(replica);
    }
  }

  /** Ends the confirmation, because the thread may learn of changes that the replica lacks. */
  public static void forget() {
    if (CURRENT.isBound()) {
      CURRENT.get().confirmed = Optional.empty();
    }
  }
}
