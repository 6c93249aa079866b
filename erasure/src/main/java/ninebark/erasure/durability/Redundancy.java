package ninebark.erasure.durability;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * The properties of a code that matter for losses: the number of shards, their families, and the
 * losses it survives.
 *
 * <p>A <em>family</em> is a set of equivalent shards. An MDS code has one family. A locally
 * reconstructible code has one for each local group and one for the global parities. Losses are
 * counted per family.
 */
public sealed interface Redundancy {
  /** The widest code. Beyond it, the number of loss patterns does not fit a double. */
  int MAX_SHARDS = 1000;

  /** A set of shards whose losses are equivalent. Local groups of one size are interchangeable. */
  record Family(boolean isLocalGroup, int size) {}

  /** Returns the number of shards whose total size equals the user data of a stripe. */
  int k();

  /** Returns the number of all shards of a stripe. */
  int n();

  /** Returns the families, in the order in which losses are counted. */
  List<Family> families();

  /**
   * Returns the number of missing independent equations after these losses; 0 if all shards can be
   * reconstructed.
   */
  int deficit(List<Integer> lostPerFamily);

  /**
   * Returns the number of shards read to repair one data shard if no other shard of the stripe is
   * missing. For a code that reads parts of shards, it is the mean over all shards.
   */
  double repairReads();

  /** Returns the usual notation. */
  String label();

  /** Returns the bytes stored per byte of user data. */
  default double overhead() {
    return (double) n() / k();
  }

  default boolean decodable(List<Integer> lostPerFamily) {
    return deficit(lostPerFamily) == 0;
  }

  default List<Integer> nothingLost() {
    return families().stream().map(family -> 0).toList();
  }

  /** Returns how many shards may be lost, whichever they are. */
  default int tolerance() {
    return remainingRedundancy(nothingLost());
  }

  /**
   * Returns the remaining redundancy after these losses: how many more shards may be lost,
   * whichever they are. Negative if the stripe is already lost.
   */
  default int remainingRedundancy(List<Integer> lostPerFamily) {
    int missing = deficit(lostPerFamily);
    return missing > 0 ? -missing : LossPatterns.toleratedMore(this, lostPerFamily);
  }

  /**
   * Returns the number of sets of {@code more} further shards whose loss makes the stripe
   * undecodable.
   */
  default double fatalPatterns(List<Integer> lostPerFamily, int more) {
    return LossPatterns.fatal(this, lostPerFamily, more);
  }

  /** A maximum distance separable code: any {@code k} of its {@code k+m} shards suffice. */
  sealed interface Mds extends Redundancy {
    int m();

    @Override
    default int n() {
      return k() + m();
    }

    @Override
    default List<Family> families() {
      return List.of(new Family(false, n()));
    }

    @Override
    default int deficit(List<Integer> lostPerFamily) {
      return Math.max(0, -remainingRedundancy(lostPerFamily));
    }

    @Override
    default int remainingRedundancy(List<Integer> lostPerFamily) {
      return m() - lostPerFamily.getFirst();
    }

    @Override
    default double fatalPatterns(List<Integer> lostPerFamily, int more) {
      return more > remainingRedundancy(lostPerFamily)
          ? Combinatorics.choose(n() - lostPerFamily.getFirst(), more)
          : 0;
    }
  }

  private static void requireShape(String name, int k, int leastK, int m, int leastM) {
    if (k < leastK || m < leastM || k + m > MAX_SHARDS) {
      throw new IllegalArgumentException(
          "%s(k,m) needs k >= %d, m >= %d and k+m <= %d, found k=%d, m=%d"
              .formatted(name, leastK, leastM, MAX_SHARDS, k, m));
    }
  }

  /** Reed-Solomon, which reads {@code k} whole shards for a repair. With k = 1 these are copies. */
  record ReedSolomon(int k, int m) implements Mds {
    public ReedSolomon {
      requireShape("RS", k, 1, m, 0);
    }

    @Override
    public double repairReads() {
      return k;
    }

    @Override
    public String label() {
      return k == 1 ? n() + "x" : "RS(" + k + "," + m + ")";
    }
  }

  /**
   * The Clay code, which reads 1/m of each other shard for a repair (Vajha and others, "Clay
   * Codes", FAST 2018).
   */
  record Clay(int k, int m) implements Mds {
    public Clay {
      requireShape("Clay", k, 2, m, 2);
    }

    @Override
    public double repairReads() {
      return (n() - 1.0) / m;
    }

    @Override
    public String label() {
      return "Clay(" + k + "," + m + ")";
    }
  }

  /**
   * Hitchhiker-XOR+ (Rashmi and others, SIGCOMM 2014). It divides all but r data shards into m-1
   * sets. A repair reads k+s half shards in a set of s, k+r+m-2 outside the sets, and 2k for a
   * parity. The code uses the r with the fewest reads.
   */
  record Hitchhiker(int k, int m) implements Mds {
    public Hitchhiker {
      requireShape("Hitchhiker", k, 2, m, 2);
    }

    @Override
    public double repairReads() {
      return IntStream.range(0, k).map(this::halvesToRepairAll).min().orElseThrow() / (2.0 * n());
    }

    private int halvesToRepairAll(int outside) {
      int inSets =
          AzLayout.evenSizes(k - outside, m - 1).stream().mapToInt(size -> size * (k + size)).sum();
      return inSets + outside * (k + outside + m - 2) + m * 2 * k;
    }

    @Override
    public String label() {
      return "Hitchhiker(" + k + "," + m + ")";
    }
  }

  /**
   * A locally reconstructible code: {@code k} data shards in {@code l} groups with one local parity
   * each, and {@code g} global parities. It is maximally recoverable: it survives every loss that
   * any code of this shape can survive (Huang and others, "Erasure Coding in Windows Azure
   * Storage", USENIX ATC 2012).
   */
  record LocalReconstruction(int k, int l, int g, Locality locality) implements Redundancy {
    /** The shards covered by a local parity. */
    public enum Locality {
      /** The data shards only, as in Azure. */
      DATA,
      /**
       * Also the global parities, distributed evenly, so that every shard is repaired from its
       * group.
       */
      ALL
    }

    public LocalReconstruction {
      if (k < 1 || l < 1 || g < 0 || k + l + g > 255 || k % l != 0) {
        throw new IllegalArgumentException(
            ("LRC(k,l,g) needs k >= 1, l >= 1 dividing k, g >= 0 and k+l+g <= 255, found k=%s,"
                    + " l=%s, g=%s")
                .formatted(k, l, g));
      }
      if (locality == Locality.ALL && g % l != 0) {
        throw new IllegalArgumentException(
            "LRC with local parities over global ones needs l to divide g, found l=%s, g=%s"
                .formatted(l, g));
      }
    }

    @Override
    public int n() {
      return k + l + g;
    }

    @Override
    public List<Family> families() {
      var families = new ArrayList<Family>();
      for (int group = 0; group < l; group++) {
        families.add(new Family(true, groupSize()));
      }
      if (locality == Locality.DATA && g > 0) {
        families.add(new Family(false, g));
      }
      return families;
    }

    private int groupSize() {
      return k / l + 1 + (locality == Locality.ALL ? g / l : 0);
    }

    @Override
    public int deficit(List<Integer> lostPerFamily) {
      int needed = locality == Locality.DATA && g > 0 ? lostPerFamily.getLast() : 0;
      for (int group = 0; group < l; group++) {
        needed += Math.max(0, lostPerFamily.get(group) - 1);
      }
      return Math.max(0, needed - g);
    }

    /**
     * Computed group by group, because the global parities needed by the groups add up. Fast for
     * any number of groups.
     */
    @Override
    public double fatalPatterns(List<Integer> lostPerFamily, int more) {
      // ways[used][needed]: number of sets of {@code used} further shards that need {@code needed}
      // global parities.
      var ways = new double[more + 1][n() + 1];
      ways[0][0] = 1;
      for (int f = 0; f < lostPerFamily.size(); f++) {
        int already = lostPerFamily.get(f);
        int free = f < l ? 1 : 0;
        int alive = families().get(f).size() - already;
        var next = new double[more + 1][n() + 1];
        for (int used = 0; used <= more; used++) {
          for (int needed = 0; needed <= n(); needed++) {
            for (int here = 0;
                ways[used][needed] > 0 && here <= Math.min(alive, more - used);
                here++) {
              next[used + here][needed + Math.max(0, already + here - free)] +=
                  ways[used][needed] * Combinatorics.choose(alive, here);
            }
          }
        }
        ways = next;
      }
      double fatal = 0;
      for (int needed = g + 1; needed <= n(); needed++) {
        fatal += ways[more][needed];
      }
      return fatal;
    }

    @Override
    public double repairReads() {
      return groupSize() - 1;
    }

    @Override
    public String label() {
      return (locality == Locality.ALL ? "AZ-LRC(" : "LRC(") + k + "," + l + "," + g + ")";
    }
  }

  static Redundancy rs(int k, int m) {
    return new ReedSolomon(k, m);
  }

  static Redundancy copies(int copies) {
    return new ReedSolomon(1, copies - 1);
  }

  static Redundancy lrc(int k, int l, int g) {
    return new LocalReconstruction(k, l, g, LocalReconstruction.Locality.DATA);
  }

  static Redundancy azLrc(int k, int l, int g) {
    return new LocalReconstruction(k, l, g, LocalReconstruction.Locality.ALL);
  }

  /**
   * Parses {@code rs:6,2}, {@code RS(6,2)}, {@code 17+3}, {@code 3x}, {@code lrc:12,2,2}, {@code
   * azlrc:12,3,6}, {@code clay:10,4}, {@code hitchhiker:10,4}.
   */
  static Redundancy parse(String text) {
    var match = Spelling.TEXT.matcher(text.strip());
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "expected a scheme such as RS(6,2), 3x, Clay(10,4), Hitchhiker(10,4), LRC(12,2,2) or AZ-LRC(12,3,6), found '%s'"
              .formatted(text));
    }
    if (match.group("copies") != null) {
      return copies(Integer.parseInt(match.group("copies")));
    }
    if (match.group("data") != null) {
      return rs(Integer.parseInt(match.group("data")), Integer.parseInt(match.group("parity")));
    }
    var numbers =
        Arrays.stream(match.group("numbers").split(",", -1))
            .map(number -> Integer.valueOf(number.strip()))
            .toList();
    String name = match.group("name").toLowerCase(Locale.ROOT);
    int wanted = name.endsWith("lrc") || name.endsWith("lrc-") ? 3 : name.startsWith("rep") ? 1 : 2;
    if (numbers.size() != wanted) {
      throw new IllegalArgumentException(
          "expected %s number%s after '%s', found %s in '%s'"
              .formatted(wanted, wanted == 1 ? "" : "s", name, numbers.size(), text));
    }
    return switch (name) {
      case "rs" -> rs(numbers.get(0), numbers.get(1));
      case "clay" -> new Clay(numbers.get(0), numbers.get(1));
      case "hitchhiker" -> new Hitchhiker(numbers.get(0), numbers.get(1));
      case "rep", "replication" -> copies(numbers.get(0));
      case "lrc" -> lrc(numbers.get(0), numbers.get(1), numbers.get(2));
      case "azlrc", "az-lrc" -> azLrc(numbers.get(0), numbers.get(1), numbers.get(2));
      default -> throw new IllegalStateException("unreachable: " + name);
    };
  }

  /** The grammar of {@link #parse}. */
  final class Spelling {
    private static final Pattern TEXT =
        Pattern.compile(
            "(?<copies>\\d{1,6})[x×]|(?<data>\\d{1,6})\\+(?<parity>\\d{1,6})"
                + "|(?<name>(?i:rs|clay|hitchhiker|rep|replication|lrc|azlrc|az-lrc))[:(]"
                + "(?<numbers>\\s*\\d{1,6}(?:\\s*,\\s*\\d{1,6})*)\\s*\\)?");

    private Spelling() {}
  }
}
