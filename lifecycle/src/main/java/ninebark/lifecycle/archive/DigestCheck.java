package ninebark.lifecycle.archive;

import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;

/**
 * Compares the content of packs with the digests that lead to it from a manifest. The holder of a
 * replaced root key can forge the trailer of a pack, but not these digests.
 *
 * <p>A manifest references only its new packs and what its predecessor has. So all restore points
 * of a chain are covered by {@link #checkAll} for the oldest, and {@link #checkNew} for the others.
 *
 * <p>Threads: one.
 */
public final class DigestCheck {
  private final Archive archive;
  private final Predicate<StripeId> isSelected;
  private final BiConsumer<StripeId, String> damage;

  /**
   * @param isSelected chooses the packs whose data is read
   * @param damage receives a pack that is damaged or refers to damage, and a description
   */
  public DigestCheck(
      Archive archive, Predicate<StripeId> isSelected, BiConsumer<StripeId, String> damage) {
    this.archive = archive;
    this.isSelected = isSelected;
    this.damage = damage;
  }

  /** Checks all that a manifest references. */
  public void checkAll(Manifest manifest) throws IOException {
    check(manifest, _ -> true);
  }

  /** Checks what was written together with a manifest. */
  public void checkNew(Manifest manifest) throws IOException {
    check(manifest, manifest.newPacks()::containsKey);
  }

  private void check(Manifest manifest, Predicate<StripeId> isInScope) throws IOException {
    // The walk needs only one copy of each record, so it would not notice that the other is forged.
    archive.setRecordObserver(range -> check(range, isInScope));
    try {
      walk(manifest, isInScope);
    } finally {
      archive.setRecordObserver(_ -> {});
    }
  }

  private void walk(Manifest manifest, Predicate<StripeId> isInScope) throws IOException {
    var settingsPack = manifest.settings().getFirst().pack();
    if (isInScope.test(settingsPack)) {
      try {
        for (var range : archive.settings(manifest).ranges().toList()) {
          check(range, isInScope);
        }
      } catch (DamagedObjectException lost) {
        damage.accept(settingsPack, Failures.describe(lost));
      }
    }
    for (var run : manifest.referencedRuns()) {
      var tablePack = run.table().getFirst().pack();
      if (isInScope.test(tablePack)) {
        var catalog = new Catalog(archive, List.of(run), text -> damage.accept(tablePack, text));
        catalog.selectAll();
        // A page cannot reference packs that were written after it.
        catalog.readOnlyFrom(isInScope);
        for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
          for (var blob : entry.get().item().blobs()) {
            check(blob.range(), isInScope);
          }
        }
      }
    }
  }

  private void check(PackRange range, Predicate<StripeId> isInScope) throws IOException {
    for (var copy : range.packs()) {
      if (isInScope.test(copy) && isSelected.test(copy)) {
        try {
          var _ = archive.readCopy(copy, range);
        } catch (DamagedObjectException lost) {
          damage.accept(copy, Failures.describe(lost));
        }
      }
    }
  }
}
