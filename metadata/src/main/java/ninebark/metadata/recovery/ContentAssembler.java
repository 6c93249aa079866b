package ninebark.metadata.recovery;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import ninebark.metadata.recovery.FoundStripes.Stripe;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.StripeOwner;

/** Assembles objects and parts from their stripes. */
final class ContentAssembler {

  private ContentAssembler() {}

  /** The fields that all stripes of one object or part have in common. */
  private record ContentOwner(long bucket, String key, long content, long part) {
    static ContentOwner of(Stripe stripe) {
      var owner = stripe.owner();
      return new ContentOwner(
          owner.bucket(), owner.key(), owner.content(), owner.offset() >>> StripeOwner.PART_SHIFT);
    }
  }

  /**
   * Returns the time in the encryption id of an extent. The id of a {@link ShortBody} is random,
   * and seems later than any copy of it. Its upload counts as older than every snapshot, so that no
   * deleted object returns.
   */
  private static long uploadTimeOf(Extent extent) {
    long millis = extent.encryptionId().createdMillis();
    boolean isRandom =
        !extent.isAsUploaded()
            && extent.length() <= ShortBody.MAX_BYTES
            && Long.compareUnsigned(millis, extent.stripe().createdMillis()) > 0;
    return isRandom ? 0 : millis;
  }

  static boolean haveSameOwner(Stripe one, Stripe other) {
    return one.hasOwner() && ContentOwner.of(one).equals(ContentOwner.of(other));
  }

  /**
   * An object or part with all of its stripes.
   *
   * @param createdMillis creation time of its last stripe, shortly before the commit
   * @param recoveryRecord record in its last stripe
   * @param isUncertain true if its stripes may belong to different upload attempts; only its digest
   *     can confirm them
   */
  record CompleteContent(
      long bucket,
      String key,
      List<Extent> extents,
      RecoveryRecord recoveryRecord,
      long createdMillis,
      boolean isUncertain) {
    long length() {
      return extents.stream().mapToLong(Extent::length).sum();
    }

    /** Returns true if the store has copied the last stripe, so that its upload was earlier. */
    boolean isCopy() {
      return !extents.getLast().isAsUploaded();
    }

    /** Returns true if the store has copied the last stripe into a pack. */
    boolean isPacked() {
      return isCopy() && extents.getLast().location() instanceof Extent.InPack;
    }

    /** Returns the time when a client uploaded the last stripe. */
    long uploadedMillis() {
      return uploadTimeOf(extents.getLast());
    }

    /** Returns the time when the last stripe, or its pack, was written. */
    long storedMillis() {
      return extents.getLast().stripe().createdMillis();
    }
  }

  /**
   * Stripes of an object or part that is not complete.
   *
   * @param bytes their total length
   * @param reason a sentence for the operator
   */
  record IncompleteContent(long bucket, String key, long bytes, String reason) {}

  record Contents(List<CompleteContent> complete, List<IncompleteContent> incomplete) {}

  static Contents find(Collection<Stripe> stripes, Predicate<Stripe> filter) {
    Map<ContentOwner, List<Stripe>> byOwner = new HashMap<>();
    for (var stripe : stripes) {
      if (stripe.hasOwner() && filter.test(stripe)) {
        byOwner.computeIfAbsent(ContentOwner.of(stripe), _ -> new ArrayList<>()).add(stripe);
      }
    }
    var found = new Contents(new ArrayList<>(), new ArrayList<>());
    byOwner.forEach((contentOwner, sameOffset) -> find(contentOwner, sameOffset, found));
    found.complete.sort(Comparator.comparingLong(CompleteContent::createdMillis));
    found.incomplete.sort(
        Comparator.comparingLong(IncompleteContent::bucket).thenComparing(IncompleteContent::key));
    return found;
  }

  /**
   * Finds the contents of one owner. Each stripe with a recovery record ends one of them; a part
   * may have been uploaded more than once.
   */
  private static void find(ContentOwner contentOwner, List<Stripe> stripes, Contents found) {
    var readable = new TreeMap<Long, List<Stripe>>();
    for (var stripe : stripes) {
      if (stripe.canBeRead()) {
        readable.computeIfAbsent(stripe.owner().offset(), _ -> new ArrayList<>()).add(stripe);
      }
    }
    var ends = new ArrayList<Stripe>();
    for (var sameOffset : readable.values()) {
      // The stripe of an upload comes last, so that it is preferred to its copies.
      sameOffset.sort(
          Comparator.<Stripe, Boolean>comparing(stripe -> !stripe.isCopy())
              .thenComparing(Stripe::uploadId));
      for (var stripe : sameOffset.reversed()) {
        // After a retry there are two last stripes; the newer one was committed.
        if (!stripe.owner().recoveryRecord().isEmpty()
            && ends.stream().noneMatch(end -> isEarlierAttempt(contentOwner, stripe, end))) {
          ends.add(stripe);
        }
      }
    }
    for (var end : ends) {
      assemble(contentOwner, end, readable, found);
    }
    if (ends.isEmpty()) {
      addIncomplete(contentOwner, stripes, "its last stripe is missing or cannot be read", found);
    }
  }

  private static boolean isEarlierAttempt(ContentOwner contentOwner, Stripe stripe, Stripe later) {
    return stripe.owner().equals(later.owner()) && isSameAttempt(contentOwner, stripe, later);
  }

  /**
   * Returns true if two stripes belong to the same upload attempt. An object is stored once, but a
   * part may be uploaded again with other bytes.
   */
  private static boolean isSameAttempt(ContentOwner contentOwner, Stripe one, Stripe other) {
    return contentOwner.part == 0 || one.uploadId().hasSameWriter(other.uploadId());
  }

  /**
   * Returns how likely a stripe belongs to the attempt that ended with this stripe. Creation times
   * are a weak hint only.
   */
  private static int likelihood(ContentOwner contentOwner, Stripe stripe, Stripe end) {
    if (isSameAttempt(contentOwner, stripe, end)) {
      return 2;
    }
    return stripe.uploadId().createdMillis() <= end.uploadId().createdMillis() ? 1 : 0;
  }

  private static void assemble(
      ContentOwner contentOwner, Stripe end, Map<Long, List<Stripe>> readable, Contents found) {
    var byLikelihood =
        Comparator.<Stripe>comparingInt(stripe -> likelihood(contentOwner, stripe, end))
            .thenComparing(stripe -> stripe.uploadId());
    var extents = new ArrayList<Extent>();
    boolean isUncertain = false;
    long at = contentOwner.part << StripeOwner.PART_SHIFT;
    while (at < end.owner().offset()) {
      var next =
          readable.getOrDefault(at, List.of()).stream()
              .filter(stripe -> stripe.owner().recoveryRecord().isEmpty())
              .max(byLikelihood);
      if (next.isEmpty()) {
        addIncomplete(
            contentOwner,
            List.of(end),
            "a stripe before its last one is missing or cannot be read",
            found);
        return;
      }
      isUncertain |= !isSameAttempt(contentOwner, next.get(), end);
      extents.add(next.get().extent());
      at += next.get().extent().length();
    }
    extents.add(end.extent());
    found.complete.add(
        new CompleteContent(
            contentOwner.bucket,
            contentOwner.key,
            extents,
            end.owner().recoveryRecord(),
            end.isBlob() ? uploadTimeOf(end.extent()) : end.uploadId().createdMillis(),
            isUncertain));
  }

  private static void addIncomplete(
      ContentOwner contentOwner, List<Stripe> stripes, String reason, Contents found) {
    long bytes = stripes.stream().mapToLong(stripe -> stripe.extent().length()).sum();
    found.incomplete.add(
        new IncompleteContent(contentOwner.bucket, contentOwner.key, bytes, reason));
  }
}
