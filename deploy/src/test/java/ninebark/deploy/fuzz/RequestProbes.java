package ninebark.deploy.fuzz;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** The calls that {@link ProbingLoader} inserts into the store. Threads: safe. */
public final class RequestProbes {
  /** The names that the store has looked for in requests. */
  static final Set<Asked> ASKED = ConcurrentHashMap.newKeySet();

  /** The steps that requests have declared to their budgets. */
  static final AtomicLong DECLARED_STEPS = new AtomicLong();

  /** The part of a request that has a name. */
  enum Part {
    HEADER,
    PARAMETER,
    FIELD
  }

  record Asked(Part part, String name) {}

  private RequestProbes() {}

  public static void header(String name) {
    ASKED.add(new Asked(Part.HEADER, name));
  }

  public static void parameter(String name) {
    ASKED.add(new Asked(Part.PARAMETER, name));
  }

  public static void field(String name) {
    ASKED.add(new Asked(Part.FIELD, name));
  }

  public static void document(Class<?> type) {
    if (type.isRecord()) {
      for (var component : type.getRecordComponents()) {
        field(component.getName());
      }
    }
  }

  public static void steps(long count) {
    DECLARED_STEPS.addAndGet(count);
  }
}
