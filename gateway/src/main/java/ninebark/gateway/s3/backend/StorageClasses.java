package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.erasure.Scheme;
import ninebark.gateway.http.error.S3Error;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.StripeKind;

/**
 * All storage classes: those of the configuration, and those that remote tiers add.
 *
 * @param source returns those of the configuration. Their codes change when a machine joins a
 *     cluster, and are constant in all other stores
 */
public record StorageClasses(Supplier<Map<String, StorageClass>> source, RemoteClasses remote) {
  /** The class of objects that are stored without naming one. */
  public static final String STANDARD = ClassOrder.STANDARD;

  public sealed interface StorageClass {
    /** Returns how the class stores large uploads, and all data that is older than a day. */
    StripeKind longTermKind();

    /**
     * A class that clients can use.
     *
     * @param kind how uploads are written
     * @param archive the restore times; empty if objects are readable immediately
     */
    record Available(StripeKind kind, StripeKind longTermKind, Optional<Archive> archive)
        implements StorageClass {
      /** A class without a preferred device class, whose data keeps its encoding. */
      public Available(Scheme scheme, Optional<Archive> archive) {
        this(StripeKind.of(scheme), StripeKind.of(scheme), archive);
      }
    }

    /** A configured class that the current disks cannot provide. */
    record Unavailable(StripeKind longTermKind, String reason) implements StorageClass {}
  }

  /**
   * Restore times by retrieval tier. The data of an archived object stays in stripes like any
   * other; a restore only permits reading it for a limited time.
   *
   * @param expedited empty if the class does not support this tier
   */
  public record Archive(Optional<Duration> expedited, Duration standard, Duration bulk) {}

  private record Constant(Map<String, StorageClass> get)
      implements Supplier<Map<String, StorageClass>> {}

  public StorageClasses {
    var configured = source.get();
    if (!(configured.get(STANDARD) instanceof StorageClass.Available(var _, var _, var archive))
        || archive.isPresent()) {
      throw new IllegalArgumentException(
          "storage class " + STANDARD + ": found none that is readable immediately, expected one");
    }
  }

  public StorageClasses(Map<String, StorageClass> configured, RemoteClasses remote) {
    this(new Constant(Collections.unmodifiableMap(new LinkedHashMap<>(configured))), remote);
  }

  public StorageClasses(Map<String, StorageClass> configured) {
    this(configured, RemoteClasses.NONE);
  }

  /** Returns the classes of the configuration, with their codes of this moment. */
  public Map<String, StorageClass> configured() {
    return source.get();
  }

  /**
   * Returns the classes of this moment. A tier's new class is stored like STANDARD until its data
   * leaves.
   */
  public Map<String, StorageClass> byName() {
    var configured = configured();
    var names = remote.names();
    if (names.isEmpty()) {
      return configured;
    }
    var all = new LinkedHashMap<>(configured);
    names.stream()
        .filter(name -> !(configured.get(name) instanceof StorageClass.Available))
        .forEach(name -> all.put(name, configured.get(STANDARD)));
    return all;
  }

  /** Returns classes whose objects are all readable immediately. */
  public static StorageClasses of(Map<String, Scheme> schemes) {
    var byName = new HashMap<String, StorageClass>();
    schemes.forEach(
        (name, scheme) -> byName.put(name, new StorageClass.Available(scheme, Optional.empty())));
    return new StorageClasses(byName);
  }

  /** Returns the schemes with which the available classes store uploads. */
  public List<Scheme> uploadSchemes() {
    var schemes = new ArrayList<Scheme>();
    for (var one : configured().values()) {
      if (one instanceof StorageClass.Available available) {
        schemes.add(available.kind().scheme());
      }
    }
    return schemes;
  }

  /** Returns how the available classes store data that is older than a day. */
  public Map<String, StripeKind> longTermKinds() {
    var kinds = new HashMap<String, StripeKind>();
    byName()
        .forEach((name, one) -> {
          if (one instanceof StorageClass.Available) {
            kinds.put(name, one.longTermKind());
          }
        });
    return kinds;
  }

  /** Returns the reason why a class accepts no uploads; empty if it does. */
  public Optional<String> refusal(String name) {
    return byName().get(name) instanceof StorageClass.Unavailable(var _, var reason)
        ? Optional.of(reason)
        : Optional.empty();
  }

  /**
   * Returns true if a class can be the default of a bucket. An archive class cannot, because a
   * client that names no class expects to read what it has written.
   */
  public boolean canBeDefault(String name) {
    return including(name).get(name) instanceof StorageClass.Available(var _, var _, var archive)
        && archive.isEmpty();
  }

  /** Returns the classes, with the named class also if another gateway has only just added it. */
  public Map<String, StorageClass> including(String name) {
    if (!byName().containsKey(name)) {
      try {
        remote.refresh();
      } catch (IOException _) {
        throw S3Error.SERVICE_UNAVAILABLE.exception();
      }
    }
    return byName();
  }

  /** Returns the name of a class that accepts uploads, or throws the matching error. */
  public String validated(String name) {
    return switch (including(name).get(name)) {
      case null -> throw S3Error.INVALID_STORAGE_CLASS.with("StorageClassRequested", name);
      case StorageClass.Unavailable(var _, var reason) ->
          throw S3Error.INVALID_STORAGE_CLASS
              .because("This storage class is not available. " + reason)
              .with("StorageClassRequested", name);
      case StorageClass.Available _ -> name;
    };
  }

  /** Returns the restore times of a class; empty if its objects are readable immediately. */
  public Optional<Archive> archive(String name) {
    return byName().get(name) instanceof StorageClass.Available(var _, var _, var archive)
        ? archive
        : Optional.empty();
  }

  /**
   * Returns the restore times of a version, by its class or its access tier; empty if it is
   * readable immediately.
   */
  public Optional<Archive> archive(ObjectInfo info) {
    return archive(
        tier(info)
            .filter(AccessTier::isArchive)
            .map(AccessTier::equivalentClass)
            .orElse(info.storageClass()));
  }

  private static Optional<AccessTier> tier(ObjectInfo info) {
    return info.accessHistory().map(AccessHistory::tier);
  }

  /** Returns the archive tier of INTELLIGENT_TIERING from which a version must be restored. */
  public static Optional<AccessTier> archiveTier(ObjectInfo info, Instant now) {
    return tier(info)
        .filter(AccessTier::isArchive)
        .filter(_ -> info.restore().filter(restore -> restore.isReadable(now)).isEmpty());
  }

  /** Returns true if the version is archived and not restored. */
  public boolean isArchived(ObjectInfo info, Instant now) {
    return archive(info).isPresent()
        && info.restore().filter(restore -> restore.isReadable(now)).isEmpty();
  }

  /** Returns true if the version's data can be shared by an object of class {@code second}. */
  public boolean canShareData(ObjectInfo version, String second) {
    var first = version.encodingClass();
    if (!first.equals(second) && (remote.isRemote(first) || remote.isRemote(second))) {
      return false;
    }
    return byName().get(first) instanceof StorageClass.Available(var _, var longTerm, var _)
        && byName().get(second) instanceof StorageClass.Available(var _, var other, var _)
        && longTerm.equals(other);
  }

  /** Returns how uploads of a class are written; empty if the class is not available. */
  public Optional<StripeKind> findKind(String name) {
    return byName().get(name) instanceof StorageClass.Available(var kind, var _, var _)
        ? Optional.of(kind)
        : Optional.empty();
  }

  /** Returns how uploads are written. */
  public StripeKind kind(String name) {
    return available(name).kind();
  }

  /** Returns a class that a request was allowed to name. */
  StorageClass.Available available(String name) {
    if (including(name).get(name) instanceof StorageClass.Available available) {
      return available;
    }
    throw new IllegalStateException("storage class " + name + ": not available any more");
  }
}
