package ninebark.metadata.lifecycle;

import java.util.List;
import java.util.stream.Stream;

/**
 * The lifecycle rules of a bucket, in the order of its document.
 *
 * @param smallObjects minimum object size for transitions
 */
public record LifecycleRules(List<LifecycleRule> rules, SmallObjects smallObjects) {
  /** Rules of a bucket without a lifecycle configuration. */
  public static final LifecycleRules NONE = new LifecycleRules(List.of(), SmallObjects.ANY_SIZE);

  public LifecycleRules {
    rules = List.copyOf(rules);
  }

  /** Returns the storage classes to which enabled rules move versions. */
  public List<String> targetClasses() {
    return rules.stream()
        .filter(LifecycleRule::enabled)
        .flatMap(rule ->
            Stream.concat(
                rule.transitions().stream().map(LifecycleRule.Transition::storageClass),
                rule.noncurrentTransitions().stream()
                    .map(LifecycleRule.NoncurrentTransition::storageClass)))
        .distinct()
        .toList();
  }

  /** Minimum object size for transitions of rules without a size filter. */
  public enum SmallObjects {
    /** No minimum: the client has not asked for one. */
    ANY_SIZE,
    /** Objects below 128 KiB are never moved. */
    ALL_STORAGE_CLASSES_128K,
    /** Objects below 128 KiB are moved to GLACIER and DEEP_ARCHIVE only. */
    VARIES_BY_STORAGE_CLASS
  }
}
