package ninebark.deploy.alerts;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.deploy.setup.credentials.PrivateFile;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;

/**
 * The places of the alerts' data, all in JSON: a row of the index with the receivers, encrypted as
 * the destinations of events are; a row with the {@link AlertState}; a row with the titles of the
 * last messages; and a copy of the first two in the file {@code alerts} of the data folder, for the
 * time without the index. Release 0.3.0 ignores them all.
 *
 * <p>Alerts matter most when the index or a drive hangs, so the calls of a round have a timeout.
 *
 * <p>Threads: one at a time; the static methods are safe.
 */
final class AlertStorage {
  private static final Logger LOG = LoggerFactory.getLogger(AlertStorage.class);
  private static final String RECEIVERS = "alert-receivers";
  private static final String STATE = Report.PROGRESS + "alerts";
  private static final SecretBox.Purpose PURPOSE = SecretBox.Purpose.DESTINATION;
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final int MAX_RECEIVERS = 10;
  private static final String HISTORY = Report.PROGRESS + "alert-history";
  private static final int MAX_HISTORY = 30;

  private record History(List<AlertsView.Message> newestFirst) {}

  private record Receivers(Map<String, ReceiverConfig> byName) {}

  private record Saved(Optional<String> sealedReceivers, AlertDispatch.Copy copy) {}

  private final Path file;
  private final Semaphore indexCall = new Semaphore(1);
  private final Semaphore historyCall = new Semaphore(1);
  private final Semaphore fileCall = new Semaphore(1);
  private Saved saved =
      new Saved(Optional.empty(), new AlertDispatch.Copy(AlertState.EMPTY, false, Set.of()));
  private volatile Optional<String> sealedReceivers;

  /** The messages that the history may lack, because the index did not respond. */
  private List<AlertsView.Message> unrecorded = List.of();

  AlertStorage(Path dataFolder) {
    file = dataFolder.resolve("alerts");
    try {
      if (Files.exists(file)) {
        saved = AdminJson.read(PrivateFile.read(file), Saved.class);
      }
    } catch (IOException | JacksonException damaged) {
      LOG.warn("{}: cannot be read, and is replaced by the data of the index", file);
    }
    sealedReceivers = saved.sealedReceivers;
  }

  AlertDispatch.Copy savedCopy() {
    return saved.copy;
  }

  /** Writes the file if it differs, and returns false if that fails. */
  boolean save(AlertDispatch.Copy copy) {
    var next = new Saved(sealedReceivers, copy);
    try {
      if (!next.equals(saved)) {
        saved =
            withTimeout(
                fileCall,
                () -> {
                  Folders.writePrivately(file, AdminJson.write(next));
                  return next;
                });
      }
      return true;
    } catch (IOException failure) {
      LOG.debug("{}: cannot be written", file, failure);
      return false;
    }
  }

  /** Returns the encrypted receivers as they were last read. */
  Optional<String> sealedReceivers() {
    return sealedReceivers;
  }

  /** Reads the receivers, and encrypts them again if the root key was rotated. */
  void refreshReceivers(Index index, SecretBox box) throws IOException {
    Reports.Computation<Optional<String>> reading =
        rows -> {
          rows.get(RECEIVERS)
              .flatMap(text -> box.sealAgain(PURPOSE, text))
              .ifPresent(text -> rows.put(RECEIVERS, text));
          return rows.get(RECEIVERS);
        };
    sealedReceivers = withTimeout(indexCall, () -> Reports.compute(index, reading));
  }

  static Map<String, ReceiverConfig> open(Optional<String> sealed, SecretBox box)
      throws IOException {
    if (sealed.isEmpty()) {
      return Map.of();
    }
    var text =
        box.open(PURPOSE, sealed.get())
            .orElseThrow(
                () -> new IOException("the root key does not decrypt the receivers of alerts"));
    return AdminJson.read(text, Receivers.class).byName;
  }

  static Map<String, ReceiverConfig> readReceivers(Index index, SecretBox box) throws IOException {
    return open(Reports.compute(index, rows -> rows.get(RECEIVERS)), box);
  }

  /** Adds, replaces or removes a receiver, and returns its former settings. */
  static Optional<ReceiverConfig> setReceiver(
      Index index, SecretBox box, String name, Optional<ReceiverConfig> receiver)
      throws IOException {
    return Reports.compute(
        index,
        rows -> {
          var all = new TreeMap<>(open(rows.get(RECEIVERS), box));
          var former = Optional.ofNullable(all.remove(name));
          receiver.ifPresent(one -> all.put(name, one));
          if (all.size() > MAX_RECEIVERS) {
            throw new IllegalArgumentException(
                "the store has %d receivers already; remove one first".formatted(MAX_RECEIVERS));
          }
          rows.put(
              RECEIVERS,
              all.isEmpty() ? "" : box.seal(PURPOSE, AdminJson.write(new Receivers(all))));
          var state = readState(rows);
          if (!former.equals(receiver) && state.informed().contains(name)) {
            rows.put(STATE, AdminJson.write(state.withUninformed(name)));
          }
          return former;
        });
  }

  /** Returns the last messages of all gateways, the newest first. */
  static List<AlertsView.Message> readHistory(Index index) throws IOException {
    return Reports.compute(index, AlertStorage::history);
  }

  private static List<AlertsView.Message> history(Reports rows) throws IOException {
    return rows.get(HISTORY)
        .map(text -> AdminJson.read(text, History.class).newestFirst)
        .orElse(List.of());
  }

  /** Adds the messages that the history lacks. If that fails, the next call adds them. */
  void addToHistory(Index index, List<Alert> alerts) {
    var added = newest(unrecorded, alerts.stream().map(AlertsView.Message::of).toList());
    Reports.Computation<Boolean> change =
        rows -> {
          var before = history(rows);
          var after = newest(added, before);
          if (!after.equals(before)) {
            rows.put(HISTORY, AdminJson.write(new History(after)));
          }
          return true;
        };
    try {
      if (!added.isEmpty()) {
        var _ = withTimeout(historyCall, () -> Reports.compute(index, change));
      }
      unrecorded = List.of();
    } catch (IOException offline) {
      unrecorded = added;
    }
  }

  private static List<AlertsView.Message> newest(
      List<AlertsView.Message> some, List<AlertsView.Message> others) {
    return Stream.concat(some.stream(), others.stream())
        .distinct()
        .sorted(
            Comparator.comparing(AlertsView.Message::time)
                .thenComparing(AlertsView.Message::title)
                .reversed())
        .limit(MAX_HISTORY)
        .toList();
  }

  AlertDispatch.Shared stateIn(Index index) {
    return new AlertDispatch.Shared() {
      @Override
      public AlertState read() throws IOException {
        return withTimeout(indexCall, () -> Reports.compute(index, AlertStorage::readState));
      }

      @Override
      public boolean replace(AlertState expected, AlertState next) throws IOException {
        Reports.Computation<Boolean> change =
            rows -> {
              boolean isExpected = readState(rows).equals(expected);
              if (isExpected) {
                rows.put(STATE, next.equals(AlertState.EMPTY) ? "" : AdminJson.write(next));
              }
              return isExpected;
            };
        return withTimeout(indexCall, () -> Reports.compute(index, change));
      }
    };
  }

  private static AlertState readState(Reports rows) throws IOException {
    return rows.get(STATE)
        .map(text -> AdminJson.read(text, AlertState.class))
        .orElse(AlertState.EMPTY);
  }

  /** A call that hangs keeps its permit, so that no further calls pile up behind it. */
  private static <T> T withTimeout(Semaphore permit, Callable<T> call) throws IOException {
    if (!permit.tryAcquire()) {
      throw new IOException("an earlier call has not returned");
    }
    var task =
        new FutureTask<>(() -> {
          try {
            return call.call();
          } finally {
            permit.release();
          }
        });
    Thread.ofVirtual().name("alerts").start(task);
    try {
      return task.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException failure) {
      throw new IOException(Failures.describe(failure), failure);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }
}
