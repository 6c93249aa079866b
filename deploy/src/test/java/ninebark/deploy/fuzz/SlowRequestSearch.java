package ninebark.deploy.fuzz;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.fuzz.FuzzedStore.BucketKind;
import ninebark.deploy.fuzz.FuzzedStore.Session;
import ninebark.deploy.fuzz.RequestProbes.Asked;
import ninebark.deploy.fuzz.RequestProbes.Part;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.storagenode.fixture.Pace;

/**
 * Lengthens each value of each operation with runs of one unit or with numbered copies, and
 * measures the CPU time of the threads that serve the request. An internal error is a finding too.
 * It must be loaded by a {@link ProbingLoader}.
 *
 * <p>A request that seems too costly is measured again. Its least time counts, corrected by the
 * {@link MachineSpeed}, and a finding must last for some seconds. So neither the compiler, nor
 * background work, nor a slow machine can make the test fail.
 */
public final class SlowRequestSearch implements Callable<List<String>> {
  private static final List<String> UNITS =
      List.of(
          " ",
          "${",
          "${aws:UserAgent}",
          "a",
          "0",
          "/",
          ",",
          ":",
          "-",
          ".",
          "=",
          ";",
          "&",
          "*",
          "*a",
          "%",
          "\"",
          "\\",
          "a,",
          "a.",
          "a=b&",
          "../",
          "[",
          "{",
          "(",
          "{\"a\":",
          "<a>",
          "<!--",
          "\u00e9",
          "\u0301\u0316",
          "\u03a3",
          "\u0130",
          "\u00df");

  /** The lengths that pass the limits of keys, of policies, and of request heads. */
  private static final List<Integer> LENGTHS = List.of(1_000, 9_000, 30_000);

  private static final long MAX_NANOS = Duration.ofMillis(100).toNanos();

  /** Below this, growth cannot be told from noise. */
  private static final long NOISE_NANOS = Duration.ofMillis(25).toNanos();

  /** A finding counts only if it shows in so many rounds, with this pause between them. */
  private static final int ROUND_COUNT = 3;

  private static final Duration ROUND_PAUSE = Duration.ofSeconds(3);

  /**
   * A declared step may take four times its nominal time, because tests use the simple compiler.
   */
  private static final long NANOS_PER_STEP = 16;

  /** They frame the request, or choose its operation. */
  private static final Set<String> FIXED =
      Set.of(
          "content-length",
          "transfer-encoding",
          "connection",
          "expect",
          "authorization",
          "x-amz-target",
          "Action");

  /** A stored setting is compared with the next request, so that follows with long values too. */
  private static final List<RequestText> AFTER_SETTING =
      Stream.of(
              "GET /{bucket}/%s\nauthorization: none\nreferer: %s\nuser-agent: %s"
                  .formatted("a".repeat(1_000), "a".repeat(19_000), "a".repeat(10_000)),
              "OPTIONS /{bucket}/key\norigin: https://a\naccess-control-request-method: PUT\naccess-control-request-headers: "
                  + "a,".repeat(15_000))
          .map(RequestText::new)
          .toList();

  private static final Pattern NAMED_VALUE = Pattern.compile("[?&\"](\\w+)(?:=|\":\")([^&\"\\n]+)");
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private final Path data;
  private final Pattern selected;
  private final int runsPerValue;
  private final boolean isLongForm;
  private final Random random;

  private final List<String> faults = new ArrayList<>();
  private final List<Cost> costliest = new ArrayList<>();
  private final Set<Asked> seen = new HashSet<>();
  private final Map<String, String> usualValues = new HashMap<>();
  private FuzzedStore store;
  private int requestCount;

  /** The CPU time of a request, and the steps that it has declared. */
  record Cost(RequestText request, int status, long nanos, long steps) {
    long undeclaredNanos() {
      return nanos - NANOS_PER_STEP * steps;
    }

    Cost dividedBy(double slowness) {
      return new Cost(request, status, (long) (nanos / slowness), steps);
    }
  }

  /**
   * @param selected finds the requests to lengthen, or with its group the one value in them
   * @param runsPerValue 0 to try all runs until the first finding
   * @param isLongForm also lengthens what another operation has read already, lets bodies grow to
   *     their limits, and holds the {@link Flood} to its bound
   */
  public SlowRequestSearch(
      Path data, String selected, int runsPerValue, boolean isLongForm, long seed) {
    this.data = data;
    this.selected = Pattern.compile(selected);
    this.runsPerValue = runsPerValue;
    this.isLongForm = isLongForm;
    this.random = new Random(seed);
  }

  /** Returns the findings. */
  @Override
  public List<String> call() throws Exception {
    try (var started = new FuzzedStore(data)) {
      store = started;
      var operations = AllOperations.of(store.store());
      operations.forEach(each ->
          NAMED_VALUE
              .matcher(each.text())
              .results()
              .forEach(found -> usualValues.putIfAbsent(found.group(1), found.group(2))));
      for (var operation : operations) {
        var match = selected.matcher(operation.text());
        if (runsPerValue > 0 && match.find()) {
          search(operation);
        } else if (faults.isEmpty() && match.find()) {
          var value =
              operation.values().stream()
                  .filter(each -> each.end() >= match.end(1))
                  .min(Comparator.comparingInt(RequestText.Value::end));
          tryAllRuns(operation, value.orElseThrow());
        }
      }
      if (runsPerValue > 0) {
        store.takeLoggedErrors().forEach(this::note);
        costliest.sort(Comparator.comparingLong(Cost::nanos).reversed());
        var worst = costliest.stream().limit(10).toList();
        System.out.printf(
            "%d requests for %d examples and operations. The costliest:%n",
            requestCount, operations.size());
        worst.forEach(cost -> System.out.println(describe(cost)));
        faults.addAll(
            new Flood(store)
                .faults(
                    worst.stream().map(Cost::request).toList(),
                    AFTER_SETTING.getFirst(),
                    isLongForm));
      }
    }
    return faults;
  }

  private Session sessionFor(RequestText request) {
    return store.session(
        request.text().matches("(?s).*(lock|retention|legal|version|replica).*")
            ? BucketKind.LOCKED
            : BucketKind.PLAIN);
  }

  /** Lengthens the values of an example, and those that the store looks for in vain. */
  private void search(RequestText example) {
    var session = sessionFor(example);
    var request = example;
    var optional = new ArrayList<RequestText>();
    var known = new HashSet<Asked>();
    // A refused request may lack a value, behind which the operation reads further ones.
    for (boolean isChanged = true; isChanged; ) {
      isChanged = false;
      var resolved = session.resolve(request);
      RequestProbes.ASKED.clear();
      int status = measure(resolved).status;
      for (var asked :
          RequestProbes.ASKED.stream().sorted(Comparator.comparing(Asked::toString)).toList()) {
        boolean isMissing =
            known.add(asked)
                && !FIXED.contains(asked.name())
                && !request
                    .text()
                    .matches("(?s).*[?&\"\\n]" + Pattern.quote(asked.name()) + "[=\":].*");
        var extended = isMissing ? with(request, asked) : Optional.<RequestText>empty();
        if (extended.isPresent()
            && status >= 400
            && asked.part() != Part.HEADER
            && !isS3(request)
            && known.size() < 100) {
          request = extended.get();
          isChanged = true;
        } else if (extended.isPresent() && (seen.add(asked) || isLongForm)) {
          optional.add(extended.get());
        }
      }
    }
    var whole = session.resolve(request);
    Stream.concat(whole.values().stream(), whole.nestedValues().stream())
        .forEach(value -> trySomeRuns(session, whole, value));
    for (var each : optional) {
      var extended = session.resolve(each);
      extended.values().stream()
          .filter(value -> !whole.text().startsWith(extended.text().substring(0, value.end())))
          .min(Comparator.comparingInt(RequestText.Value::start))
          .ifPresent(value -> trySomeRuns(session, extended, value));
    }
  }

  private static boolean isS3(RequestText request) {
    return !request.text().contains("\nservice: ") && !request.text().contains(" /minio/");
  }

  /** Adds a value with a name; empty if the request has no such part. */
  private Optional<RequestText> with(RequestText request, Asked asked) {
    var value = usualValues.getOrDefault(asked.name(), "{name}");
    var line = request.head().getFirst();
    var text = request.text();
    return Optional.ofNullable(
        switch (asked.part()) {
          case HEADER -> isAdmin(request) ? null : request.withHeader(asked.name() + ": a");
          case PARAMETER ->
              asked.name().startsWith("X-Amz-")
                  ? null
                  : new RequestText(
                      request.body().startsWith("Action=")
                          ? text + "&" + asked.name() + "=" + value
                          : line
                              + (line.contains("?") ? "&" : "?")
                              + asked.name()
                              + "="
                              + value
                              + text.substring(line.length()));
          case FIELD ->
              !request.body().startsWith("{") || isS3(request)
                  ? null
                  : new RequestText(
                      text.substring(0, text.lastIndexOf('}'))
                          + (text.endsWith("{}") ? "" : ",")
                          + "\"%s\":\"%s\"}".formatted(asked.name(), value));
        });
  }

  /** Returns the numbers of characters after which a parser may begin to read something else. */
  private static List<Integer> boundaries(String value) {
    return IntStream.rangeClosed(0, value.length())
        .filter(at ->
            at == 0
                || at == value.length()
                || !Character.isLetterOrDigit(value.charAt(at - 1))
                || !Character.isLetterOrDigit(value.charAt(at)))
        .boxed()
        .toList();
  }

  private void trySomeRuns(Session session, RequestText request, RequestText.Value value) {
    var lengths = new ArrayList<>(LENGTHS);
    if (value.start() >= request.text().length() - request.body().length()) {
      lengths.add(
          request.text().contains("\nservice: ") && !isAdmin(request)
              ? 60_000
              : isLongForm ? 2_000_000 : 120_000);
    }
    var boundaries = boundaries(request.of(value));
    var elements = request.elementsAround(value);
    for (int i = 0; i < runsPerValue; i++) {
      // Every second attempt has the greatest length, at which a bug shows best.
      int length = i % 2 == 0 ? lengths.getLast() : any(lengths);
      int kept = any(boundaries);
      if (!elements.isEmpty() && random.nextInt(3) == 0) {
        var element = any(elements);
        check(session, request, chars -> request.withCopies(element, value, kept, chars), length);
      } else {
        var unit = any(UNITS);
        check(session, request, chars -> request.withRun(value, kept, unit, chars), length);
      }
    }
  }

  private void tryAllRuns(RequestText example, RequestText.Value value) {
    var session = sessionFor(example);
    for (var unit : UNITS) {
      for (int kept : boundaries(example.of(value))) {
        for (int length : LENGTHS) {
          if (faults.isEmpty()) {
            check(session, example, chars -> example.withRun(value, kept, unit, chars), length);
          }
        }
      }
    }
  }

  private void note(String fault) {
    System.out.println(fault);
    faults.add(fault);
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private void check(
      Session session, RequestText request, IntFunction<RequestText> grown, int length) {
    var hostile = session.resolve(grown.apply(length));
    var cost = measure(hostile);
    if (cost.undeclaredNanos() > NOISE_NANOS) {
      var usual = session.resolve(request);
      long excess = excessNanos(hostile, usual);
      if (excess > MAX_NANOS && lasts(() -> excessNanos(hostile, usual) > MAX_NANOS)) {
        note("takes too long: " + describe(cost));
      } else if (excess > NOISE_NANOS) {
        var quarter = session.resolve(grown.apply(length / 4));
        if (lasts(() -> leastNanos(hostile) > 8 * leastNanos(quarter))) {
          note("grows faster than its length: " + describe(cost));
        }
      }
    }
    remember(cost);
    if (cost.status / 100 == 2 && request.head().getFirst().matches("PUT /[^/]*\\?.*")) {
      for (var next : AFTER_SETTING) {
        var after = measure(session.resolve(next));
        if (after.undeclaredNanos() > MAX_NANOS
            && lasts(() -> leastUndeclared(after.request) > MAX_NANOS)) {
          note("takes too long: " + describe(after) + "\nafter " + describe(cost));
        }
      }
    }
  }

  /** Keeps the costliest request of each operation that a tenant can send. */
  private void remember(Cost cost) {
    if (cost.nanos > NOISE_NANOS / 2 && !isAdmin(cost.request) && !isForConsole(cost.request)) {
      var again = measure(cost.request);
      var operation = operation(cost.request);
      if (costliest.stream()
          .noneMatch(
              other -> operation(other.request).equals(operation) && other.nanos > again.nanos)) {
        costliest.removeIf(other -> operation(other.request).equals(operation));
        costliest.add(again);
      }
    }
  }

  private static String operation(RequestText request) {
    return request
        .text()
        .substring(0, Math.min(request.text().length(), 130))
        .replaceAll("fuzz-\\d+|(?s)(\\?[\\w-]*|Action=\\w+|\\n> [^A]).*", "$1");
  }

  /** A burst of background work can outlast several measurements in a row, but not all rounds. */
  private static boolean lasts(BooleanSupplier finding) {
    for (int round = 1; finding.getAsBoolean(); round++) {
      if (round == ROUND_COUNT) {
        return true;
      }
      Pace.pause(ROUND_PAUSE);
    }
    return false;
  }

  /** The owner's own commands may be costly, but not because of a long value. */
  private long excessNanos(RequestText hostile, RequestText usual) {
    long least = leastUndeclared(hostile);
    return least > NOISE_NANOS && isAdmin(usual) ? least - 2 * leastUndeclared(usual) : least;
  }

  /** Returns the undeclared time of a request as the reference machine would have it. */
  private long leastUndeclared(RequestText request) {
    double slowness = MachineSpeed.slowness();
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 3 && least > NOISE_NANOS; i++) {
      least = Math.min(least, measure(request).dividedBy(slowness).undeclaredNanos());
    }
    return least;
  }

  private long leastNanos(RequestText request) {
    return IntStream.range(0, 5).mapToLong(_ -> measure(request).nanos).min().orElseThrow();
  }

  private static String describe(Cost cost) {
    var text = cost.request.text().replace('\n', ' ');
    var run = Pattern.compile("(.{1,40}?)\\1{8}").matcher(text);
    return "%d ms, %d declared steps, status %d, %d characters: %s..."
        .formatted(
            cost.nanos / 1_000_000,
            cost.steps,
            cost.status,
            text.length(),
            text.substring(
                0,
                Math.min(
                    run.region(0, Math.min(text.length(), 2_000)).find() ? run.end() : 500,
                    text.length())));
  }

  private static boolean isAdmin(RequestText request) {
    return request.head().contains(AllOperations.ADMIN);
  }

  private static boolean isForConsole(RequestText request) {
    return request.head().contains("service: console");
  }

  private Cost measure(RequestText request) {
    requestCount++;
    var admin = URI.create("http://" + store.store().admin());
    var bytes = request.bytes(Instant.now());
    long steps = RequestProbes.DECLARED_STEPS.get();
    var before = cpuNanos();
    int status =
        isAdmin(request)
            ? sendToAdmin(admin, request)
            : RequestText.status(
                request.send(
                    (isForConsole(request) ? admin : store.store().endpoint()).getPort(), bytes));
    long nanos =
        cpuNanos().entrySet().stream()
            .mapToLong(
                each -> Math.max(0, each.getValue() - before.getOrDefault(each.getKey(), 0L)))
            .sum();
    return new Cost(request, status, nanos, RequestProbes.DECLARED_STEPS.get() - steps);
  }

  private static int sendToAdmin(URI admin, RequestText request) {
    var words = request.head().getFirst().split("[ ?]", 3);
    var parameters = new HashMap<String, String>();
    var query = QueryParameters.parse(words.length > 2 ? words[2] : "", Integer.MAX_VALUE);
    if (query.isEmpty()) {
      // The client cannot send an invalid encoding, and without its query it is another request.
      return 400;
    }
    query.get().all().forEach(each -> parameters.put(each.name(), each.value()));
    var client = new AdminClient(admin, Optional.empty(), () -> TestStore.ROOT);
    try {
      var _ =
          words[0].equals("GET")
              ? client.query(words[1], parameters)
              : client.send(words[1], parameters, request.body(), Duration.ofMinutes(1));
      return 200;
    } catch (IOException _) {
      return 400;
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }

  /** Returns the CPU time of the carriers and event loops, by their ids. */
  private static Map<Long, Long> cpuNanos() {
    var root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    var all = new Thread[root.activeCount() + 16];
    var nanos = new HashMap<Long, Long>();
    for (var thread : Arrays.copyOf(all, root.enumerate(all))) {
      if (thread.getClass().getName().endsWith("CarrierThread")
          || thread.getName().contains("-loop-")) {
        nanos.put(thread.threadId(), THREADS.getThreadCpuTime(thread.threadId()));
      }
    }
    return nanos;
  }
}
