package ninebark.deploy.backup;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import ninebark.deploy.backup.HostileProvider.Version;

/**
 * Random attacks on one bucket of a {@link HostileProvider}. They know nothing of the archive's
 * format except that the names of manifests begin with {@code manifests/}.
 *
 * @param isLocked true if the bucket has versioning and Object Lock
 * @param log receives a description of each attack
 */
record ProviderAttacks(
    HostileProvider provider,
    String bucket,
    boolean isLocked,
    InstantSource clock,
    Random random,
    Consumer<String> log) {
  private static final Instant LONG_AGO = Instant.parse("2020-01-01T00:00:00Z");
  private static final Instant FAR_AHEAD = Instant.parse("2099-01-01T00:00:00Z");

  private static final List<String> ODD_ENDINGS =
      List.of("\u0001", " +%zz&<", "/../x", "é😀", "x".repeat(900), "0");

  /**
   * The harm to one object that a store has uploaded.
   *
   * @param lostBytes the most bytes that can no longer be read
   */
  record Harm(String name, boolean isWithheld, int lostBytes) {
    boolean isOfManifest() {
      return name.contains("/manifests/");
    }
  }

  private List<Version> uploaded(String prefix) {
    return provider.versions(bucket + "/" + prefix).stream()
        .filter(version -> !version.isPlanted() && version.bytes().isPresent())
        .toList();
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Adds names or versions, and leaves everything that exists as it is. */
  void add() {
    var all = uploaded("");
    if (!isLocked || random.nextInt(3) == 0) {
      addNames(all);
      return;
    }
    var date = any(List.of(LONG_AGO, clock.instant(), FAR_AHEAD));
    var lock = any(List.of(Instant.EPOCH, FAR_AHEAD));
    var kind =
        any(
            List.of(
                "one byte",
                "a delete marker",
                "another object",
                "one changed bit",
                "the same bytes"));
    var victims = random.nextBoolean() ? all : List.of(any(all));
    log.accept("the provider adds %s, dated %s, to %d names".formatted(kind, date, victims.size()));
    for (var victim : victims) {
      Optional<byte[]> bytes =
          switch (kind) {
            case "one byte" -> Optional.of(new byte[1]);
            case "a delete marker" -> Optional.empty();
            case "another object" -> any(all).bytes();
            case "one changed bit" -> victim.bytes().map(this::withFlippedBit);
            default -> victim.bytes();
          };
      provider.plant(victim.name(), date, bytes, lock);
    }
  }

  private void addNames(List<Version> all) {
    log.accept("the provider adds odd names, and an old manifest with a future time");
    for (int count = 0; count < 3; count++) {
      provider.plant(any(all).name() + any(ODD_ENDINGS), LONG_AGO, any(all).bytes(), FAR_AHEAD);
    }
    var old = any(uploaded("manifests/"));
    provider.plant(
        old.name().replaceFirst("manifests/0", "manifests/1"),
        clock.instant(),
        old.bytes(),
        FAR_AHEAD);
  }

  private byte[] withFlippedBit(byte[] bytes) {
    var changed = bytes.clone();
    changed[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
    return changed;
  }

  /** Deletes all that Object Lock no longer protects. A locked backup must survive that. */
  void deleteUnlocked() {
    if (isLocked) {
      var unlocked =
          provider.versions(bucket + "/").stream()
              .filter(version -> version.lockedUntil().isBefore(clock.instant()))
              .toList();
      log.accept("the provider deletes the %d versions without a lock".formatted(unlocked.size()));
      unlocked.forEach(provider::remove);
    }
  }

  /** Damages or withholds so many objects, despite their locks. */
  List<Harm> harm(int count) {
    var harms = new ArrayList<Harm>();
    while (harms.size() < count && !uploaded("").isEmpty()) {
      // Old objects are often no longer needed, so the newest ones are preferred.
      var all = uploaded("").stream().sorted(Comparator.comparing(Version::id).reversed()).toList();
      var victim =
          all.get(random.nextInt(random.nextBoolean() ? all.size() : Math.min(4, all.size())));
      var bytes = victim.bytes().orElseThrow();
      var harm =
          switch (random.nextInt(3)) {
            case 0 -> {
              provider.replace(victim.withBytes(withFlippedBit(bytes)));
              yield new Harm(victim.name(), false, 1);
            }
            case 1 -> {
              provider.replace(
                  victim.withBytes(Arrays.copyOf(bytes, Math.ceilDiv(bytes.length, 3))));
              yield new Harm(victim.name(), false, bytes.length);
            }
            default -> {
              provider.remove(victim);
              yield new Harm(victim.name(), true, bytes.length);
            }
          };
      log.accept("the provider causes " + harm);
      harms.add(harm);
    }
    return harms;
  }

  /** Returns an action that undoes all later attacks. */
  Runnable undo() {
    var before = provider.versions(bucket + "/");
    return () -> {
      log.accept("the last attack is undone");
      provider.versions(bucket + "/").forEach(provider::remove);
      before.forEach(provider::replace);
    };
  }
}
