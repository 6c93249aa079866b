package ninebark.deploy.failing;

import java.util.EnumSet;
import java.util.Set;

/**
 * One case of the sweep, written as {@code DRIVES,UPLOADS,ENOSPC,ONCE,write:d#/containers/#.nbc}.
 *
 * @param kind an operation and a path with {@code #} for its numbers. The first call of this kind
 *     in the phase begins the fault. Calls of one kind come from the same code, so trying each call
 *     would mostly repeat cases. The steps of punching a hole are told apart by a suffix, as in
 *     {@code sync-filler}
 */
record Fault(Layout layout, Phase phase, Errno errno, Extent extent, String kind) {
  enum Layout {
    /** The server of the README, with everything on one drive. */
    ONE_DRIVE,
    /** A server with a system disk and four drives. */
    DRIVES,
    /** One of three machines with one drive each. */
    MEMBER;

    /** Leaves out the phases that would only repeat the cases of the first layout. */
    Set<Phase> phases() {
      return switch (this) {
        case ONE_DRIVE -> EnumSet.complementOf(EnumSet.of(Phase.ELECTION, Phase.REPLACEMENT));
        case DRIVES ->
            EnumSet.of(
                Phase.FIRST_START, Phase.UPLOADS, Phase.NEW_KEY, Phase.REPLACEMENT, Phase.START);
        case MEMBER ->
            EnumSet.of(Phase.UPLOADS, Phase.LONG_LOG, Phase.ELECTION, Phase.STOP, Phase.START);
      };
    }
  }

  enum Phase {
    FIRST_START,
    SNAPSHOT,
    UPLOADS,
    /** So many small uploads that the Raft log begins a new file. */
    LONG_LOG,
    /** The member wins one election and votes in another, in either order. */
    ELECTION,
    /** Deletions, until their space has returned. */
    DELETIONS,
    NEW_KEY,
    REPLACEMENT,
    STOP,
    START;

    boolean isRunning() {
      return this != FIRST_START && this != STOP && this != START;
    }
  }

  /** An error number of Linux, with the operations that can return it. */
  enum Errno {
    ENOSPC(28, " create mkdir link rename write sync "),
    EIO(5, " open modify create mkdir link rename delete read write truncate sync "),
    EROFS(30, " modify create mkdir link rename delete write truncate sync "),
    EMFILE(24, " open modify create ");

    final int number;
    final String operations;

    Errno(int number, String operations) {
      this.number = number;
      this.operations = operations;
    }

    boolean hits(String kind) {
      return operations.contains(" " + kind.split("[-:]", 2)[0] + " ");
    }

    boolean isShortage() {
      return this == ENOSPC || this == EMFILE;
    }
  }

  /** Which further operations fail, in the order of the library's constants. */
  enum Extent {
    ONCE,
    DRIVE,
    ALL
  }

  /** Returns the case in which nothing fails, and which only records the kinds. */
  static Fault none(Layout layout, Phase phase) {
    return new Fault(layout, phase, Errno.EIO, Extent.ONCE, "");
  }

  /**
   * Returns true if the sweep tries this kind in this phase. Snapshots, elections and the writes of
   * background work fall into any phase by chance, so each is tried where a scenario causes it. A
   * scenario with three machines costs as much as ten others, so it tries only what Raft writes.
   */
  boolean isTried() {
    if (layout != Layout.MEMBER) {
      return phase == Phase.SNAPSHOT || !kind.contains("index-copy");
    }
    if (!kind.matches(
        "(create|write|sync|rename):.*(index/log|committed|hard-state|positions|membership).*")) {
      return false;
    }
    if (kind.matches(".*(raft-meta|hard-state).*")) {
      return phase == Phase.ELECTION;
    }
    if (kind.endsWith("/current")) {
      return phase == Phase.ELECTION || phase == Phase.START;
    }
    if (kind.matches("(create|rename):.*/log_.*")) {
      return phase == Phase.LONG_LOG;
    }
    if (kind.contains("positions")) {
      return phase == Phase.UPLOADS;
    }
    return phase != Phase.STOP || !kind.contains("/log_");
  }

  /**
   * Returns a key that is equal for cases that would test the same code. A running server makes an
   * operation of one kind from the same code in each phase, and a start or stop of a single server
   * does so on any number of drives.
   */
  String subject() {
    var place = kind.replace(":system/data/disks/az-#/disk-#", ":d#");
    return (phase.isRunning() ? layout : phase + " " + (layout == Layout.MEMBER)) + " " + place;
  }

  Fault withKind(String other) {
    return new Fault(layout, phase, errno, extent, other);
  }

  static Fault parse(String text) {
    var parts = text.split(",", -1);
    return new Fault(
        Layout.valueOf(parts[0]),
        Phase.valueOf(parts[1]),
        Errno.valueOf(parts[2]),
        Extent.valueOf(parts[3]),
        parts[4]);
  }

  @Override
  public String toString() {
    return layout + "," + phase + "," + errno + "," + extent + "," + kind;
  }
}
