package ninebark.gateway.conformance;

import io.micrometer.core.instrument.Counter;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.gateway.access.AccountSettings;
import ninebark.gateway.access.PrincipalNames;
import ninebark.gateway.access.StoredDestinations;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.record.BucketLogs;
import ninebark.gateway.record.DeliveryProblems;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.MinioCompatibility;
import ninebark.gateway.s3.backend.ObjectKeys;
import ninebark.gateway.s3.backend.ResourceAuthorizer;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.operation.Operations;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.s3.watch.ChangeWatches;
import ninebark.gateway.services.minio.ReplicationOperations;
import ninebark.metadata.Index;
import ninebark.metadata.UploadId;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;

/**
 * Generates the table of operations in {@code S3.md}. A row of {@link S3Operation} works if {@link
 * Operations} has a handler for it. Tests annotated with {@link Covers} prove it.
 */
final class CoverageTable {
  static final String BEGIN =
      "<!-- generated from S3Operation; renew it with: ./ninebark test CoverageTableTest"
          + " -Dninebark.coverage=write -->";
  static final String END = "<!-- end of the generated table -->";

  private CoverageTable() {}

  /** Returns the rows with a handler. */
  static Set<S3Operation> handled() {
    var index = unused(Index.class);
    var backend =
        new Backend(
            index,
            new BucketDocuments(index, _ -> PublicAccessBlock.NONE, 0),
            new DataCipher(new byte[32]),
            unused(ObjectKeys.class),
            unused(Stripes.class),
            StorageClasses.of(Map.of(StorageClasses.STANDARD, Scheme.rs(6, 2))),
            unused(PrincipalNames.class),
            unused(AccountSettings.class),
            unused(ResourceAuthorizer.class),
            () -> 1,
            () -> new UploadId("0".repeat(32)),
            DayLength.ONE_DAY,
            (bucket, version) -> {},
            new BucketLogs(_ -> {}, new DeliveryProblems(InstantSource.system())),
            new Destinations(Map.of(), unused(StoredDestinations.class)),
            new ChangeWatches(index),
            new ReplicationTargets(
                index,
                new SecretBox(new byte[32]),
                arn -> arn,
                (_, _) -> {},
                new ReplicationProgress(Instant.EPOCH, List::of)),
            unused(Counter.class),
            Limits.DEFAULT,
            _ -> false,
            List.of(),
            false,
            MinioCompatibility.DEFAULT);
    var operations =
        new Operations(backend, Optional.empty(), new ReplicationOperations(backend).handlers());
    var handled = EnumSet.noneOf(S3Operation.class);
    for (var operation : S3Operation.values()) {
      if (operations.of(operation).isPresent()) {
        handled.add(operation);
      }
    }
    return handled;
  }

  /** Returns a stub for constructors of handlers, which must not call it. */
  private static <T> T unused(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              throw new IllegalStateException(method + " was called by a constructor");
            }));
  }

  /** Returns the names of the test classes that cover each operation. */
  static Map<S3Operation, Set<String>> covering() throws IOException {
    var covering = new EnumMap<S3Operation, Set<String>>(S3Operation.class);
    var root = folder();
    List<Path> files;
    try (var walk = Files.walk(root)) {
      files = walk.filter(path -> path.toString().endsWith("Test.class")).toList();
    }
    for (var file : files) {
      var name = root.relativize(file).toString().replace(file.getFileSystem().getSeparator(), ".");
      var type = load(name.substring(0, name.length() - ".class".length()));
      for (var covers : annotations(type)) {
        for (var operation : covers.value()) {
          covering.computeIfAbsent(operation, each -> new TreeSet<>()).add(type.getSimpleName());
        }
      }
    }
    return covering;
  }

  private static List<Covers> annotations(Class<?> type) {
    var found = new ArrayList<Covers>();
    if (type.isAnnotationPresent(Covers.class)) {
      found.add(type.getAnnotation(Covers.class));
    }
    for (var method : type.getDeclaredMethods()) {
      if (method.isAnnotationPresent(Covers.class)) {
        found.add(method.getAnnotation(Covers.class));
      }
    }
    return found;
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, CoverageTable.class.getClassLoader());
    } catch (ClassNotFoundException moved) {
      throw new IllegalStateException(moved);
    }
  }

  private static Path folder() {
    try {
      return Path.of(Covers.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns the state of an operation as shown in the table. */
  static String state(S3Operation operation, boolean handled) {
    if (!handled) {
      return "refused: 501 NotImplemented";
    }
    return switch (operation) {
      case GET_BUCKET_METRICS_CONFIGURATION,
          DELETE_BUCKET_METRICS_CONFIGURATION,
          LIST_BUCKET_METRICS_CONFIGURATIONS ->
          "default only: no metrics by filter";
      case GET_BUCKET_ANALYTICS_CONFIGURATION,
          DELETE_BUCKET_ANALYTICS_CONFIGURATION,
          LIST_BUCKET_ANALYTICS_CONFIGURATIONS ->
          "default only: no analytics";
      case GET_BUCKET_REQUEST_PAYMENT, PUT_BUCKET_REQUEST_PAYMENT ->
          "default only: the requester never pays";
      case GET_BUCKET_ACCELERATE_CONFIGURATION, PUT_BUCKET_ACCELERATE_CONFIGURATION ->
          "default only: no acceleration";
      default -> "works";
    };
  }

  /** Returns the generated section with its markers. */
  static String text() throws IOException {
    var handled = handled();
    var covering = covering();
    var states =
        List.of(S3Operation.values()).stream()
            .map(operation -> state(operation, handled.contains(operation)))
            .map(state -> state.replaceFirst(":.*", ""))
            .collect(Collectors.groupingBy(state -> state, Collectors.counting()));
    var text = new StringBuilder(BEGIN);
    text.append("\nOf ").append(S3Operation.values().length).append(" operations ");
    text.append(states.getOrDefault("works", 0L)).append(" work, ");
    text.append(states.getOrDefault("default only", 0L))
        .append(" answer the default and refuse to change it, and ");
    text.append(states.getOrDefault("refused", 0L)).append(" are refused.\n");
    text.append("\n| operation | state | proved by |\n|---|---|---|\n");
    for (var operation : S3Operation.values()) {
      boolean works = handled.contains(operation);
      text.append("| ").append(operation.label());
      text.append(" | ").append(state(operation, works));
      text.append(" | ")
          .append(String.join(", ", covering.getOrDefault(operation, Set.of())))
          .append(" |\n");
    }
    return text.append(END).toString();
  }

  /** Returns the page with the table; tests run in the folder of their module. */
  static Path page() {
    return Path.of("../deploy/docs/reference/S3.md").toAbsolutePath();
  }

  /** Returns the page with its table generated again. */
  static String renewed(String page) throws IOException {
    int begin = page.indexOf(BEGIN);
    int end = page.indexOf(END);
    if (begin < 0 || end < begin) {
      throw new IllegalStateException(
          page() + " lacks the two markers of the coverage table:\n" + BEGIN + "\n" + END);
    }
    return page.substring(0, begin) + text() + page.substring(end + END.length());
  }

  public static void main(String[] arguments) throws IOException {
    Files.writeString(page(), renewed(Files.readString(page())));
  }
}
