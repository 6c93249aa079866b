package ninebark.lifecycle.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import ninebark.lifecycle.archive.ArchivedHugeObject;
import ninebark.lifecycle.archive.Catalog;
import ninebark.storagenode.Extent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class TierCopiesTest {
  @Test
  void all_parts_of_a_huge_object_are_found_while_only_some_are_in_memory() throws IOException {
    var object = ArchivedHugeObject.create();
    var copies = new TierCopies(false);
    copies.add("COLD", object.archive(), object.manifest());
    var backup = new Catalog(object.archive(), object.manifest().runs(), _ -> {});
    var inTier = copies.of(backup.next().orElseThrow().key(), "COLD");

    var found = new ArrayList<WeakReference<Extent>>();
    for (var part = backup.next(); part.isPresent(); part = backup.next()) {
      inTier
          .find(part.get().item().blobs())
          .orElseThrow()
          .forEach(extent -> found.add(new WeakReference<>(extent)));
    }
    System.gc();

    assertThat(found.size())
        .isEqualTo(ArchivedHugeObject.PART_COUNT * ArchivedHugeObject.PART_EXTENTS);
    assertThat(found.stream().filter(extent -> !extent.refersTo(null)).count())
        .isLessThan(found.size() * 3L / 4);
    assertThat(copies.damagedCount()).isZero();
  }
}
