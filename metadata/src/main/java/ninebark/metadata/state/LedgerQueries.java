package ninebark.metadata.state;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Ledger;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/** Evaluates the queries of the {@link Ledger} for one partition. */
record LedgerQueries(Rows rows) {
  Ledger.Status status() {
    var progress = LedgerRows.Progress.read(rows);
    return new Ledger.Status(
        progress.filter(LedgerRows.Progress::isComplete).isPresent(),
        progress.map(LedgerRows.Progress::sinceMillis).orElse(Long.MAX_VALUE),
        !PartitionState.boundsOf(rows).equals(PartitionBounds.ALL));
  }

  Ledger.Totals totals() {
    return new Ledger.Totals(
        rows.all(Family.COUNTERS, LedgerRows.GROUP_TOTALS).stream()
            .map(LedgerRows::groupTotalOf)
            .toList(),
        rows.all(Family.COUNTERS, LedgerRows.CLASS_TOTALS).stream()
            .map(LedgerRows::classTotalOf)
            .toList());
  }

  List<Ledger.Stripe> stripes(Query.ListStripes list) {
    var from =
        list.after().map(LedgerRows::stripe).map(RowKeys::justAfter).orElse(LedgerRows.STRIPES);
    return rows
        .first(list.limit(), Family.COUNTERS, from, RowKeys.after(LedgerRows.STRIPES))
        .stream()
        .map(row -> LedgerRows.STRIPE.decode(row.key(), row.value()))
        .toList();
  }

  List<Ledger.Reference> references(Query.FindReferences find) {
    long partition = PartitionState.boundsOf(rows).number();
    var found = new ArrayList<Ledger.Reference>();
    for (var stripe : find.stripes()) {
      var prefix = LedgerRows.references(stripe);
      int left = Query.FindReferences.MAX_RESULTS - found.size();
      for (var row : rows.first(left, Family.COUNTERS, prefix, RowKeys.after(prefix))) {
        var reference = LedgerRows.referenceOf(row.key());
        // Another partition has parts that were handed over, and may have erased them.
        if (!(reference instanceof ExtentReference.PartReference(long content, _)
            && GarbageQueue.isHandedOver(rows, content))) {
          ReferenceRows.extents(rows, reference).stream()
              .filter(extent -> Ledger.Position.of(extent).equals(stripe))
              .forEach(extent -> found.add(new Ledger.Reference(partition, reference, extent)));
        }
      }
    }
    return found;
  }

  List<Ledger.QueuedPack> queuedPacks(Query.ListQueuedPacks list) {
    var from =
        list.after()
            .map(LedgerRows::queuedPack)
            .map(RowKeys::justAfter)
            .orElseGet(() -> LedgerRows.queuedPacks(list.firstRank()));
    var until = RowKeys.after(LedgerRows.queuedPacks(list.lastRank()));
    return page(list.limit(), from, until).stream()
        .map(row -> LedgerRows.queuedPackOf(row.key()))
        .toList();
  }

  List<Ledger.DueVersion> dueVersions(Query.ListDueVersions list) {
    var from =
        list.after()
            .map(LedgerRows::queuedVersion)
            .map(RowKeys::justAfter)
            .orElse(LedgerRows.QUEUED_VERSIONS);
    // After a split, the rows of the other partition's keys may be half trimmed.
    var bounds = PartitionState.boundsOf(rows);
    return page(list.limit(), from, LedgerRows.queuedVersions(list.beforeMillis())).stream()
        .map(LedgerRows::queuedVersionOf)
        .map(entry ->
            new Ledger.DueVersion(
                entry,
                bounds.contains(new KeyPosition(entry.bucket(), entry.name().key()))
                    ? candidate(entry)
                    : Optional.empty()))
        .toList();
  }

  private List<Row> page(int limit, byte[] from, byte[] until) {
    return Arrays.compareUnsigned(from, until) < 0
        ? rows.first(limit, Family.COUNTERS, from, until)
        : List.of();
  }

  /** Describes a version. Re-encoding does not depend on the number of other versions. */
  private Optional<LifecycleCandidate> candidate(Ledger.QueuedVersion entry) {
    var name = entry.name();
    var versions = new KeyVersions(rows, entry.bucket(), name.key());
    return versions
        .find(name.id())
        .flatMap(KeyspaceState::object)
        .map(version ->
            new LifecycleCandidate(
                name.key(),
                name.id(),
                Instant.ofEpochMilli(version.modifiedMillis()),
                status(versions, version),
                LifecycleCandidateWalk.kind(version)));
  }

  private static LifecycleCandidate.Status status(
      KeyVersions versions, StoredVersion.ObjectVersion version) {
    var newer = version.current() ? Optional.<StoredVersion>empty() : versions.nextNewer(version);
    return newer.isEmpty()
        ? new LifecycleCandidate.Status.Current(false)
        : new LifecycleCandidate.Status.Noncurrent(
            Instant.ofEpochMilli(newer.get().modifiedMillis()), 0);
  }
}
