package ninebark.metadata.mirror;

import java.math.BigInteger;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The folders whose majority must know of any successor of a {@link MirrorSet}. Each physical drive
 * has one vote, which its folders share, because they may be mounted separately. Pure.
 *
 * @param epoch that of the set
 * @param set the id of the set
 * @param witnesses none if the data folder is the only place, so that no start can do without it
 */
record Quorum(long epoch, UUID set, List<Witness> witnesses) {
  /**
   * A disk or a data folder that stores the set.
   *
   * @param id changes when a drive is replaced, because the new drive has witnessed nothing
   * @param drive the name of its physical drive
   * @param folder where it was last seen, for messages
   */
  record Witness(String id, String drive, String folder) {}

  Quorum {
    witnesses = List.copyOf(witnesses);
  }

  /**
   * Returns true if these witnesses have more than half of the votes.
   *
   * @param winsTie true if exactly half suffices. At most one party may ever claim that
   */
  boolean isMetBy(Set<String> ids, boolean winsTie) {
    // The sum of the votes for, less the votes against, as an exact fraction.
    var lead = BigInteger.ZERO;
    var denominator = BigInteger.ONE;
    for (var folders : witnesses.stream().collect(Collectors.groupingBy(Witness::drive)).values()) {
      long count = folders.stream().filter(one -> ids.contains(one.id)).count();
      var size = BigInteger.valueOf(folders.size());
      var ofDrive = BigInteger.valueOf(2 * count - folders.size());
      lead = lead.multiply(size).add(ofDrive.multiply(denominator));
      denominator = denominator.multiply(size);
    }
    return witnesses.isEmpty() || lead.signum() > 0 || (lead.signum() == 0 && winsTie);
  }

  List<Witness> without(Set<String> ids) {
    return witnesses.stream().filter(one -> !ids.contains(one.id)).toList();
  }
}
