package ninebark.gateway.protocol.document;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.metadata.Change;
import ninebark.storagenode.text.Texts;

/** The events of S3 that are sent, each with the change that causes it. */
public enum S3Event {
  PUT("ObjectCreated:Put", Change.Kind.PUT),
  POST("ObjectCreated:Post", Change.Kind.POST),
  COPY("ObjectCreated:Copy", Change.Kind.COPY),
  COMPLETE_UPLOAD("ObjectCreated:CompleteMultipartUpload", Change.Kind.COMPLETE_UPLOAD),
  DELETE("ObjectRemoved:Delete", Change.Kind.DELETE),
  ADD_DELETE_MARKER("ObjectRemoved:DeleteMarkerCreated", Change.Kind.ADD_DELETE_MARKER),
  EXPIRE("LifecycleExpiration:Delete", Change.Kind.EXPIRE),
  EXPIRE_BY_DELETE_MARKER(
      "LifecycleExpiration:DeleteMarkerCreated", Change.Kind.EXPIRE_BY_DELETE_MARKER),
  PUT_TAGS("ObjectTagging:Put", Change.Kind.PUT_TAGS),
  DELETE_TAGS("ObjectTagging:Delete", Change.Kind.DELETE_TAGS),
  PUT_ACL("ObjectAcl:Put", Change.Kind.PUT_ACL),
  PUT_RETENTION("ObjectRetention:Put", Change.Kind.PUT_RETENTION),
  PUT_ANNOTATION("ObjectAnnotation:Put", Change.Kind.PUT_ANNOTATION),
  DELETE_ANNOTATION("ObjectAnnotation:Delete", Change.Kind.DELETE_ANNOTATION),
  RESTORE("ObjectRestore:Post", Change.Kind.RESTORE),
  FINISH_RESTORE("ObjectRestore:Completed", Change.Kind.FINISH_RESTORE),
  END_RESTORE("ObjectRestore:Delete", Change.Kind.END_RESTORE),
  TRANSITION("LifecycleTransition", Change.Kind.TRANSITION),
  ARCHIVE("IntelligentTiering", Change.Kind.ARCHIVE),
  /** The others of this group need replication rules with a time limit, which are refused. */
  FAIL_REPLICATION("Replication:OperationFailedReplication", Change.Kind.FAIL_REPLICATION);

  /** Beginnings of events that S3 or MinIO send, but Ninebark does not. */
  private static final List<String> NOT_SENT =
      List.of("s3:Object", "s3:Replication", "s3:Lifecycle", "s3:ReducedRedundancyLostObject");

  private static final Map<Change.Kind, S3Event> BY_KIND =
      Arrays.stream(values())
          .collect(
              Collectors.toMap(
                  event -> event.kind,
                  event -> event,
                  (first, _) -> first,
                  () -> new EnumMap<>(Change.Kind.class)));

  private final String label;
  private final Change.Kind kind;

  S3Event(String label, Change.Kind kind) {
    this.label = label;
    this.kind = kind;
  }

  /** Returns the name in records, such as {@code ObjectCreated:Put}. */
  public String label() {
    return label;
  }

  /** Returns the event that announces a change, if S3 has one. */
  public static Optional<S3Event> of(Change.Kind kind) {
    return Optional.ofNullable(BY_KIND.get(kind));
  }

  /** Returns the name that selects the event and all others of its group. */
  private String group() {
    boolean isAlone = this == PUT_ACL || this == PUT_RETENTION;
    return "s3:" + (isAlone ? label : Texts.before(':', label) + (label.contains(":") ? ":*" : ""));
  }

  private boolean matches(String name) {
    return name.equals("s3:" + label) || name.equals(group());
  }

  /**
   * Returns the events that a name in a notification configuration selects.
   *
   * @param name such as {@code s3:ObjectCreated:*}
   */
  static Set<S3Event> named(String name) {
    var found = matching(name);
    if (found.isEmpty()) {
      throw refusal(name);
    }
    return found;
  }

  /** Returns the events with this name; none if it is unknown. */
  static Set<S3Event> matching(String name) {
    var found = EnumSet.noneOf(S3Event.class);
    Arrays.stream(values()).filter(event -> event.matches(name)).forEach(found::add);
    return found;
  }

  private static S3Exception refusal(String name) {
    return NOT_SENT.stream().anyMatch(name::startsWith)
        ? S3Error.NOT_IMPLEMENTED.because(
            "The event %s is not sent. Those sent are %s. With 'mc event add', use --event put,delete."
                .formatted(name, groups()))
        : S3Error.INVALID_ARGUMENT
            .because("The event '" + name + "' is not supported for notifications.")
            .with("ArgumentName", "Event")
            .with("ArgumentValue", name);
  }

  private static String groups() {
    return Arrays.stream(values()).map(S3Event::group).distinct().collect(Collectors.joining(", "));
  }
}
