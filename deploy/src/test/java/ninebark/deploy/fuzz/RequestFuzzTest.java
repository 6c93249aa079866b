package ninebark.deploy.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.BugDetectors;
import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.deploy.fuzz.FuzzedStore.BucketKind;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends ordinary requests with hostile values to a whole store; {@link FuzzedStore} is the oracle.
 * A failure prints its request in the notation of {@code fuzz/findings.txt}, where it then belongs.
 */
@Tag("gate")
class RequestFuzzTest {
  private static final List<RequestText> REQUESTS = RequestText.load("requests.txt");

  private static final List<String> HEADERS =
      REQUESTS.stream()
          .flatMap(request -> request.head().stream().skip(1))
          .filter(line -> !line.matches("(service|authorization|x-amz-target):.*"))
          .distinct()
          .toList();

  private static final List<String> TIMES =
      List.of(
          "+999999999-01-01T00:00:00Z",
          "-999999999-01-01T00:00:00Z",
          "+200000000-01-01T00:00:00Z",
          "9999-12-31T23:59:59.999999999Z",
          "0000-01-01T00:00:00Z",
          "1969-12-31T00:00:00Z");

  private static final List<String> NUMBERS =
      List.of(
          "-1",
          "0",
          "2147483647",
          "2147483648",
          "9223372036854775807",
          "-9223372036854775808",
          "999999999999999999",
          "1e999");

  private static final List<String> TEXTS =
      List.of(
          "",
          " ",
          "\0",
          "a\r\nb",
          "\uffff",
          "\ud800",
          "\ud83d\ude00",
          "%",
          "\"",
          "*",
          "/",
          "../a",
          ":",
          "${",
          "null",
          "[]",
          "{}",
          "arn:aws:s3:::",
          "a b=c&d",
          "x".repeat(1025));

  private static final List<String> VALUES =
      Stream.of(TIMES, NUMBERS, TEXTS).flatMap(List::stream).toList();

  /** Each session may create users, of which an account has at most 5,000. */
  private static final int SESSIONS_PER_STORE = 250;

  private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1");

  @TempDir static Path folder;
  private static FuzzedStore store;

  @BeforeAll
  static void start() throws Exception {
    store = new FuzzedStore(folder.resolve("data"));
  }

  @AfterAll
  static void stop() throws Exception {
    store.restart();
    store.close();
  }

  private static FuzzedStore.Session session(BucketKind kind) throws Exception {
    if (store.sessionCount() >= SESSIONS_PER_STORE) {
      stop();
      Folders.delete(folder.resolve("data"));
      start();
    }
    return store.session(kind);
  }

  private static BucketKind kindFor(RequestText request) {
    return request.text().matches("(?s).*(lock|retention|legal|version|replica|\\{now).*")
        ? BucketKind.LOCKED
        : BucketKind.PLAIN;
  }

  @Test
  void requests_that_once_found_a_fault_are_harmless() throws Exception {
    for (var request : RequestText.load("findings.txt")) {
      var _ = session(kindFor(request)).run(request);
    }
  }

  @Test
  void times_beyond_the_range_of_the_index_get_400() throws Exception {
    for (var request : RequestText.load("findings.txt").subList(0, 2)) {
      assertThat(session(BucketKind.LOCKED).run(request)).as(request.text()).isEqualTo(400);
    }
  }

  @Test
  void each_value_of_each_request_may_be_an_extreme_of_its_type() throws Exception {
    var faults = new LinkedHashMap<String, String>();
    int accepted = 0;
    int turn = 0;
    for (var request : REQUESTS) {
      var session = session(kindFor(request));
      var variants = new ArrayList<RequestText>();
      for (var value : request.values()) {
        for (var extreme : extremesFor(request.of(value), turn++)) {
          variants.add(request.with(value, extreme));
        }
      }
      for (var variant : variants) {
        try {
          var _ = session.run(variant);
        } catch (AssertionError fault) {
          faults.putIfAbsent(request.text(), fault.getMessage());
        }
      }
      accepted += session(kindFor(request)).run(request) / 100 == 2 ? 1 : 0;
    }
    assertThat(String.join("\n\n", faults.values())).isEmpty();
    // Requests that are refused early would test little.
    assertThat(accepted).isGreaterThan(REQUESTS.size() * 2 / 3);
  }

  /** Returns the extremes whose turn it is, for a time, a number or a text. */
  private static List<String> extremesFor(String value, int turn) {
    if (value.matches(".*(\\d{4}-\\d\\d-\\d\\dT|GMT).*") && value.length() < 40) {
      return inTurn(TIMES, Soak.choose(2, TIMES.size()), turn);
    }
    return value.matches("\"?\\d+\"?")
        ? inTurn(NUMBERS, Soak.choose(2, NUMBERS.size()), turn)
        : inTurn(TEXTS, Soak.choose(1, 4), turn);
  }

  /** Returns the next {@code count} values, which must divide the number of all values. */
  private static List<String> inTurn(List<String> values, int count, int turn) {
    int first = turn * count % values.size();
    return values.subList(first, first + count);
  }

  /** Searches with {@code JAZZER_FUZZ=1}. Its random seeds make the first inputs long enough. */
  @FuzzTest(maxDuration = "1h")
  @Tag("soak")
  void so_may_the_values_of_any_sequence_of_requests(FuzzedDataProvider input) throws Exception {
    // Jazzer reports each other connection, also one that a worker makes between two inputs.
    var _ = BugDetectors.allowNetworkConnections((host, _) -> LOOPBACK.contains(host));
    var session = session(input.pickValue(BucketKind.values()));
    for (int count = 0; count < 12 && input.remainingBytes() > 0; count++) {
      var request = input.pickValue(REQUESTS);
      if (input.consumeInt(0, 3) == 3) {
        request = request.withHeader(input.pickValue(HEADERS));
      }
      for (int changes = input.consumeInt(0, 3); changes > 0; changes--) {
        var values = request.values();
        if (!values.isEmpty()) {
          var value = input.pickValue(values);
          request = request.with(value, replacement(request.of(value), input));
        }
      }
      var _ = session.run(request);
    }
  }

  private static String replacement(String old, FuzzedDataProvider input) {
    int cut = input.consumeInt(0, old.length());
    return switch (input.consumeInt(0, 4)) {
      case 0 -> input.consumeString(24);
      case 1 -> Long.toString(input.consumeLong());
      case 2 -> old.substring(0, cut) + input.pickValue(VALUES);
      default -> input.pickValue(VALUES);
    };
  }
}
