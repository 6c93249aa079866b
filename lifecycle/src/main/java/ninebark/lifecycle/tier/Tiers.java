package ninebark.lifecycle.tier;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.backup.PartialBackup;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.metadata.StoreClock;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RemotePacks;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.record.RecordCodec;

/** The remote tiers as one gateway knows them, with its connections for reading. Threads: safe. */
public final class Tiers implements RemoteClasses, RemotePacks, AutoCloseable {
  private static final String ROWS = "tiers/";
  private static final ArchiveFormat<Tier> FORMAT =
      new ArchiveFormat<>("tier", RecordCodec.of(Tier.class));

  final Index index;
  final DataCipher cipher;
  final Provider.Connector providers;
  final StoreClock clock;
  private final Counter readBytes;
  private final Map<String, TierReader> readers = new ConcurrentHashMap<>();

  /** Keeps an older response of the index from replacing a newer one. */
  private final AtomicLong refreshCount = new AtomicLong();

  private volatile Known known = new Known(0, List.of(), Map.of());

  private record Known(long number, List<Report> rows, Map<String, Tier> byName) {}

  /** Knows no tier before the first {@link #refresh}. */
  public Tiers(
      Index index,
      DataCipher cipher,
      Provider.Connector providers,
      StoreClock clock,
      MeterRegistry meters) {
    this.index = index;
    this.cipher = cipher;
    this.providers = providers;
    this.clock = clock;
    readBytes =
        Counter.builder("ninebark.tier.read.bytes")
            .description("Bytes of objects read from remote tiers")
            .register(meters);
  }

  @Override
  public void refresh() throws IOException {
    long number = refreshCount.incrementAndGet();
    var rows = index.query(new Query.ListReports(ROWS));
    var before = known;
    var byName = rows.equals(before.rows) ? before.byName : decode(rows);
    synchronized (this) {
      if (number > known.number) {
        known = new Known(number, rows, byName);
      }
    }
    readers.forEach((name, reader) -> {
      boolean isCurrent =
          find(name).filter(tier -> tier.access().equals(reader.access)).isPresent();
      if (!isCurrent && readers.remove(name, reader)) {
        reader.close();
      }
    });
  }

  private Map<String, Tier> decode(List<Report> rows) throws IOException {
    var byName = new TreeMap<String, Tier>();
    for (var row : rows) {
      var tier = FORMAT.open(cipher, row.name(), Base64.getDecoder().decode(row.text()));
      byName.put(tier.name(), tier);
    }
    return Collections.unmodifiableMap(byName);
  }

  /** Reads and changes the stored tiers. It may run several times; see {@link Reports}. */
  interface Update {
    void apply(Stored stored) throws IOException;
  }

  /** The tiers in the index, as one atomic update sees them. */
  final class Stored {
    private final Reports reports;

    private Stored(Reports reports) {
      this.reports = reports;
    }

    List<Tier> all() throws IOException {
      return withoutRemoved(decode(reports.list(ROWS)));
    }

    Optional<Tier> find(String name) throws IOException {
      return all().stream().filter(tier -> tier.name().equals(name)).findFirst();
    }

    Tier require(String name) throws IOException {
      return find(name).orElseThrow(() -> unknown(name));
    }

    void save(Tier tier) throws IOException {
      reports.put(
          ROWS + tier.name(), Base64.getEncoder().encodeToString(FORMAT.seal(cipher, tier)));
    }

    void deleteProgress(String name) throws IOException {
      reports.deleteAll(PartialBackup.rows(name));
    }
  }

  void update(Update update) throws IOException {
    Reports.update(index, reports -> update.apply(new Stored(reports)));
    refresh();
  }

  /**
   * Applies a worker's update, unless a command has changed the tier since the worker read it.
   * Returns false in that case.
   */
  boolean updateIfUnchanged(Tier seen, Update update) throws IOException {
    boolean isApplied =
        Reports.compute(
            index,
            reports -> {
              var stored = new Stored(reports);
              if (stored
                  .find(seen.name())
                  .filter(now -> now.changed().equals(seen.changed()))
                  .isEmpty()) {
                return false;
              }
              update.apply(stored);
              return true;
            });
    refresh();
    return isApplied;
  }

  /** Forgets a tier, or returns false if it has changed. Its class stays if versions have it. */
  boolean delete(Tier tier) throws IOException {
    var name = tier.name();
    boolean hasVersions = TierUsage.count(index, List.of(name)).get(name).versionCount() > 0;
    return updateIfUnchanged(
        tier,
        stored -> {
          if (hasVersions) {
            stored.save(tier.removed());
          } else {
            stored.reports.delete(ROWS + name);
          }
          stored.deleteProgress(name);
        });
  }

  /** Returns the tiers that are not removed, by name. */
  public List<Tier> all() {
    return withoutRemoved(known.byName);
  }

  private static List<Tier> withoutRemoved(Map<String, Tier> byName) {
    return byName.values().stream().filter(tier -> tier.stage() != Tier.Stage.REMOVED).toList();
  }

  public Optional<Tier> find(String name) {
    return Optional.ofNullable(known.byName.get(name))
        .filter(tier -> tier.stage() != Tier.Stage.REMOVED);
  }

  /** Returns a tier as the index has it now. */
  Tier require(String name) throws IOException {
    refresh();
    return find(name).orElseThrow(() -> unknown(name));
  }

  private static IOException unknown(String name) {
    return new IOException("unknown tier '" + name + "'; see 'ninebark lifecycle tier list'");
  }

  @Override
  public Set<String> names() {
    return known.byName.keySet();
  }

  @Override
  public boolean isRemote(String storageClass) {
    return find(storageClass).isPresent();
  }

  @Override
  public boolean takes(String storageClass, ObjectLock lock) {
    return find(storageClass).filter(tier -> tier.takes(lock, clock.earliest())).isPresent();
  }

  @Override
  public boolean takesLocked(String storageClass) {
    return find(storageClass).filter(Tier::takesLocked).isPresent();
  }

  @Override
  public byte[] read(Extent extent, int from, int length) throws IOException {
    return counted(reader(extent).read(extent, from, length));
  }

  @Override
  public byte[] readVerified(Extent extent) throws IOException {
    return counted(reader(extent).readVerified(extent));
  }

  private byte[] counted(byte[] bytes) {
    readBytes.increment(bytes.length);
    return bytes;
  }

  @Override
  public boolean isOnline(String tier) {
    return Optional.ofNullable(readers.get(tier)).filter(TierReader::isOnline).isPresent();
  }

  private TierReader reader(Extent extent) throws IOException {
    var name = extent.requireRemote().tier();
    var open = readers.get(name);
    if (open != null) {
      return open;
    }
    var tier = require(name);
    var made =
        new TierReader(
            tier,
            cipher,
            providers,
            (pack, description) ->
                PartialBackup.reportDamage(index, cipher, name, tier.access(), pack, description));
    var other = readers.putIfAbsent(name, made);
    if (other == null) {
      return made;
    }
    made.close();
    return other;
  }

  @Override
  public void close() {
    readers.values().forEach(TierReader::close);
  }
}
