package ninebark.metadata.state;

import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.WorkBudget;

/**
 * A state with uncommitted changes on top. The commands of one log entry see each other's changes
 * through it; the caller then writes all of them in one batch. Threads: one changes it; afterwards
 * any number may read it.
 */
public final class Draft implements Rows {
  private static final NavigableMap<byte[], Optional<byte[]>> UNCHANGED =
      Collections.unmodifiableNavigableMap(new TreeMap<>(Arrays::compareUnsigned));

  private final Rows base;
  private final Map<Family, NavigableMap<byte[], Optional<byte[]>>> changes;

  public Draft(Rows base) {
    this(base, new EnumMap<>(Family.class));
  }

  private Draft(Rows base, Map<Family, NavigableMap<byte[], Optional<byte[]>>> changes) {
    this.base = base;
    this.changes = changes;
  }

  /** Returns a copy of this draft that also has the changes of a later one. */
  public Draft plus(Draft later) {
    var sum = new Draft(base);
    sum.add(this);
    sum.add(later);
    return sum;
  }

  /** Takes over the changes of a later draft. */
  void add(Draft later) {
    later.changes.forEach((family, changed) -> of(family).putAll(changed));
  }

  /** Returns another state with these changes on top. */
  public Draft over(Rows other) {
    return new Draft(other, changes);
  }

  /** Receives one change; an empty value means that the row is deleted. */
  public interface Sink<E extends Exception> {
    void accept(Family family, byte[] key, Optional<byte[]> value) throws E;
  }

  public <E extends Exception> void forEach(Sink<E> sink) throws E {
    for (var family : changes.entrySet()) {
      for (var change : family.getValue().entrySet()) {
        sink.accept(family.getKey(), change.getKey(), change.getValue());
      }
    }
  }

  /** Returns true if a row of this family is written or deleted. */
  public boolean isChanged(Family family) {
    var changed = changes.get(family);
    return changed != null && !changed.isEmpty();
  }

  /** Returns true if this row is written or deleted. */
  public boolean isChanged(Family family, byte[] key) {
    var changed = changes.get(family);
    return changed != null && changed.containsKey(key);
  }

  /** Returns the changed rows of a family; an empty value means that the row is deleted. */
  Map<byte[], Optional<byte[]>> changes(Family family) {
    return Collections.unmodifiableMap(changes.getOrDefault(family, UNCHANGED));
  }

  /** Returns the value that a row had before this draft. */
  Optional<byte[]> before(Family family, byte[] key) {
    return base.get(family, key);
  }

  public void put(Family family, byte[] key, byte[] value) {
    change(family, key, Optional.of(value));
  }

  public void delete(Family family, byte[] key) {
    change(family, key, Optional.empty());
  }

  private void change(Family family, byte[] key, Optional<byte[]> value) {
    if (of(family).put(key, value) == null) {
      budget().countRow(value.isPresent() ? value.get().length : 0);
    }
  }

  @Override
  public WorkBudget budget() {
    return base.budget();
  }

  private NavigableMap<byte[], Optional<byte[]>> of(Family family) {
    return changes.computeIfAbsent(family, f -> new TreeMap<>(Arrays::compareUnsigned));
  }

  @Override
  public Optional<byte[]> get(Family family, byte[] key) {
    var changed = changes.get(family);
    if (changed != null) {
      var change = changed.get(key);
      if (change != null) {
        return change;
      }
    }
    return base.get(family, key);
  }

  @Override
  public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
    var upper = atMost;
    while (true) {
      var inBase = base.last(family, upper, atLeast);
      var from = inBase.map(Row::key).orElse(atLeast);
      var changed = changes.getOrDefault(family, UNCHANGED).subMap(from, true, upper, true);
      for (var change : changed.descendingMap().entrySet()) {
        if (change.getValue().isPresent()) {
          return Optional.of(new Row(change.getKey(), change.getValue().get()));
        }
      }
      if (!changed.containsKey(from)) {
        return inBase;
      }
      if (Arrays.equals(from, atLeast)) {
        return Optional.empty();
      }
      // This draft has deleted the row, so the search goes on before it.
      upper = RowKeys.justBefore(from);
    }
  }

  @Override
  public Cursor scan(Family family, byte[] from, byte[] until) {
    return new MergedCursor(
        base.scan(family, from, until), changes.getOrDefault(family, UNCHANGED), from, until);
  }

  /** Merges the base's rows with the changes. The draft must not change while a cursor is open. */
  private static final class MergedCursor implements Cursor {
    private final Cursor base;
    private final NavigableMap<byte[], Optional<byte[]>> changed;
    private final byte[] from;
    private final byte[] until;
    private Optional<Map.Entry<byte[], Optional<byte[]>>> nextChange;
    private boolean isOnChange;

    MergedCursor(
        Cursor base, NavigableMap<byte[], Optional<byte[]>> changed, byte[] from, byte[] until) {
      this.base = base;
      this.changed = changed;
      this.from = from;
      this.until = until;
      this.nextChange = inRange(changed.ceilingEntry(from));
      selectLower();
    }

    private Optional<Map.Entry<byte[], Optional<byte[]>>> inRange(
        Map.Entry<byte[], Optional<byte[]>> entry) {
      return Optional.ofNullable(entry).filter(e -> Arrays.compareUnsigned(e.getKey(), until) < 0);
    }

    /** Selects the lower key of both sides; a change hides the base row with the same key. */
    private void selectLower() {
      while (nextChange.isPresent()) {
        var change = nextChange.get();
        int order = base.isValid() ? compareBase(change.getKey()) : 1;
        if (order < 0) {
          isOnChange = false;
          return;
        }
        if (order == 0) {
          base.next();
        }
        if (change.getValue().isPresent()) {
          isOnChange = true;
          return;
        }
        nextChange = inRange(changed.higherEntry(change.getKey()));
      }
      isOnChange = false;
    }

    private int compareBase(byte[] key) {
      return Arrays.compareUnsigned(base.key(), 0, base.keyLength(), key, 0, key.length);
    }

    @Override
    public boolean isValid() {
      return isOnChange || base.isValid();
    }

    @Override
    public void next() {
      if (isOnChange) {
        nextChange = inRange(changed.higherEntry(nextChange.orElseThrow().getKey()));
      } else {
        base.next();
      }
      selectLower();
    }

    @Override
    public void seek(byte[] key) {
      var target = Arrays.compareUnsigned(key, from) < 0 ? from : key;
      base.seek(target);
      nextChange = inRange(changed.ceilingEntry(target));
      selectLower();
    }

    @Override
    public byte[] key() {
      return isOnChange ? nextChange.orElseThrow().getKey() : base.key();
    }

    @Override
    public int keyLength() {
      return isOnChange ? nextChange.orElseThrow().getKey().length : base.keyLength();
    }

    @Override
    public byte[] value() {
      return isOnChange ? nextChange.orElseThrow().getValue().orElseThrow() : base.value();
    }

    @Override
    public int valueLength() {
      return isOnChange ? value().length : base.valueLength();
    }

    @Override
    public void close() {
      base.close();
    }
  }
}
