package ninebark.deploy.releases;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.project.ProjectFiles;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.record.Since;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Pins the fields, cases and constants of the types that a release stores or sends.
 *
 * <p>The file of a release is a copy of {@code target/records.txt} and is never generated again.
 * Edit a line only to follow a name that is not stored, such as the Java type of a text in JSON.
 * {@link RecordCodec} stores the names of cases and constants; JSON also stores those of fields.
 */
@Tag("gate")
class ReleasedRecordsTest {
  private static final String LEVEL = "feature level ";

  /** The JSON documents, and the names from which keys and rows are derived. */
  private static final List<String> WITHOUT_CODEC =
      List.of(
          "deploy.alerts.AlertState",
          "deploy.alerts.AlertStorage$History",
          "deploy.alerts.AlertStorage$Receivers",
          "deploy.alerts.AlertStorage$Saved",
          "deploy.status.Links",
          "deploy.status.MachineSpace",
          "deploy.status.ShareReport",
          "deploy.membership.Applicant",
          "deploy.membership.Greeting",
          "deploy.membership.MemberReply",
          "deploy.membership.Membership",
          "deploy.membership.MemberState",
          "deploy.membership.MemberRelay$Question",
          "deploy.membership.MemberRelay$Answer",
          "deploy.membership.VoterSurvey$Answer",
          "deploy.membership.WaitingDisks",
          "deploy.status.SharedSettings$Values",
          "gateway.access.identities.IamResource",
          "gateway.access.identities.IamResource$Kind",
          "gateway.access.identities.Logouts",
          "gateway.access.identities.ReplicatedIdentities$Group",
          "gateway.access.identities.ReplicatedIdentities$Merged",
          "gateway.access.identities.RootKeyHistory",
          "gateway.access.identities.SecretBox$Purpose",
          "gateway.access.identities.Session",
          "gateway.events.destination.DestinationConfig",
          "gateway.remote.replication.ReplicationReports$State",
          "gateway.remote.replication.SettingsReplication$Sent",
          "gateway.remote.replication.Verification",
          "gateway.s3.targets.ReplicatedSettings$Merged",
          "gateway.s3.targets.ReplicatedSettings$Settings",
          "gateway.services.sites.Arrival",
          "lifecycle.garbage.GarbageUsers$Answer",
          "lifecycle.garbage.GarbageUsers$Question");

  private final Set<Class<?>> visited = new HashSet<>();
  private final Set<String> lines = new TreeSet<>();

  /** Parts of a later feature level are left out. */
  private int level = Integer.MAX_VALUE;

  /** The highest feature level of the described parts. */
  private int newestLevel = Since.FIRST;

  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void released_types_grow_only_at_a_new_feature_level(String release)
      throws IOException, ClassNotFoundException {
    var fields = fieldsOfAllModules();
    describeAll(fields);
    Files.write(
        Path.of("target/records.txt"),
        Stream.concat(Stream.of(LEVEL + newestLevel), lines.stream()).toList());

    var released =
        Files.readAllLines(ReleaseSample.RELEASES.resolve(release).resolve("records.txt"));
    level = Integer.parseInt(released.removeFirst().substring(LEVEL.length()));
    describeAll(fields);
    assertThat(released)
        .isNotEmpty()
        .filteredOn(line -> !lines.contains(line))
        .as("released types that differ in target/records.txt; mark additions with @Since")
        .isEmpty();
  }

  private void describeAll(List<Field> fields) throws ClassNotFoundException {
    visited.clear();
    lines.clear();
    codecsIn(RecordCodec.class, fields)
        .forEach(codec ->
            lines.add(
                "codec %s.%s%s"
                    .formatted(
                        name(codec.getDeclaringClass()),
                        codec.getName(),
                        arguments(codec.getGenericType()))));
    var _ = visit(QueryResponseFormat.Response.class);
    for (var name : WITHOUT_CODEC) {
      var _ = visit(Class.forName("ninebark." + name));
    }
  }

  /** Uses reflection, because ArchUnit's import of all classes takes ten times as long. */
  private static List<Field> fieldsOfAllModules() throws IOException, ClassNotFoundException {
    var fields = new ArrayList<Field>();
    var loader = ReleasedRecordsTest.class.getClassLoader();
    for (var root : ProjectFiles.classFolders()) {
      try (var files = Files.walk(root)) {
        for (var file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
          var name =
              root.relativize(file).toString().replaceFirst("\\.class$", "").replace('/', '.');
          fields.addAll(List.of(Class.forName(name, false, loader).getDeclaredFields()));
        }
      }
    }
    return fields;
  }

  /** Returns the constants of a codec's class, and of the generic classes that contain a codec. */
  private static Stream<Field> codecsIn(Class<?> holder, List<Field> fields) {
    return fields.stream()
        .filter(field -> field.getType() == holder)
        .flatMap(field ->
            Modifier.isStatic(field.getModifiers())
                    || field.getDeclaringClass().getTypeParameters().length == 0
                ? Stream.of(field)
                : codecsIn(field.getDeclaringClass(), fields));
  }

  /** Adds the lines of a type and of all types in it, and returns its name. */
  private String visit(Type type) {
    if (type instanceof ParameterizedType generic) {
      return visit(generic.getRawType()) + arguments(generic);
    }
    if (type instanceof Class<?> own && isOwn(own) && visited.add(own)) {
      describe(own);
    }
    return name(type);
  }

  private void describe(Class<?> type) {
    var fields = released(type.getDeclaredFields());
    if (type.isEnum()) {
      add("enum", type, fields.filter(Field::isEnumConstant).map(Field::getName).sorted());
      return;
    }
    if (type.isSealed()) {
      add("sealed", type, released(type.getPermittedSubclasses()).map(this::visit).sorted());
    }
    if (!type.isInterface()) {
      add(
          "fields",
          type,
          fields
              .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
              .map(field -> visit(field.getGenericType()) + " " + field.getName()));
    }
  }

  /** Adds a line, in which a command or query also names the type of its result. */
  private void add(String kind, Class<?> type, Stream<String> parts) {
    var result =
        Stream.of(type.getGenericInterfaces())
            .filter(ReleasedRecordsTest::isOwn)
            .map(this::arguments)
            .distinct()
            .collect(Collectors.joining());
    lines.add("%s %s%s %s".formatted(kind, name(type), result, parts.toList()));
  }

  private String arguments(Type type) {
    return type instanceof ParameterizedType generic
        ? Stream.of(generic.getActualTypeArguments())
            .map(this::visit)
            .collect(Collectors.joining(", ", "<", ">"))
        : "";
  }

  private <E extends AnnotatedElement> Stream<E> released(E[] all) {
    newestLevel =
        Stream.of(all).mapToInt(ReleasedRecordsTest::levelOf).reduce(newestLevel, Math::max);
    return Stream.of(all).filter(each -> levelOf(each) <= level);
  }

  private static int levelOf(AnnotatedElement part) {
    return part.isAnnotationPresent(Since.class)
        ? part.getAnnotation(Since.class).value()
        : Since.FIRST;
  }

  private static boolean isOwn(Type type) {
    return type.getTypeName().startsWith("ninebark.");
  }

  /** Returns a name without packages, so that classes can move. */
  private static String name(Type type) {
    return type.getTypeName().replaceAll("\\w+\\.", "");
  }
}
