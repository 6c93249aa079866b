package ninebark.bench.coder;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.Redundancy;

/**
 * The positions of a scheme's shards: {@code k} data shards, {@code l} local parities and {@code m}
 * global parities, in this order.
 *
 * @param groups for each local parity, the data shards and global parities that it covers. Groups
 *     do not overlap, and together they cover all data shards.
 */
public record Shape(int k, int l, int m, List<Positions> groups) {
  /** The check repairs each position of a whole stripe, so its time grows with the square. */
  public static final int MAX_SHARDS = 4096;

  private static final String NUMBER = "\\s*(\\d{1,5})\\s*";
  private static final Pattern REED_SOLOMON =
      Pattern.compile("rs[:(]%1$s,%1$s\\)?|%1$s\\+%1$s".formatted(NUMBER));
  private static final Pattern LRC =
      Pattern.compile("([a-z][a-z+1-]*)[:(]%1$s,%1$s,%1$s(?::([^)]*))?\\)?".formatted(NUMBER));

  /** The layouts of local groups that have a name. If several fit a shape, the first names it. */
  private enum Family {
    /** Divides the data shards among the groups (Huang and others, USENIX ATC 2012). */
    AZURE("LRC", "lrc|azure(-lrc)?"),
    /** Divides the data shards, and also the global parities, so that each AZ has a group. */
    AZ("AZ-LRC", "az-?lrc"),
    /** Gives the last group to the global parities (Kolosov and others, USENIX ATC 2018). */
    AZURE_PLUS_ONE("Azure-LRC+1", "azure(-lrc)?\\+1"),
    /** Divides data shards and global parities as one row (Kadekodi and others, FAST 2023). */
    UNIFORM("Uniform-LRC", "uniform(-lrc)?");

    private final String label;
    private final String spellings;

    Family(String label, String spellings) {
      this.label = label;
      this.spellings = spellings;
    }

    /** Returns the groups, of which some are empty if there are too few shards. */
    List<Positions> groups(int k, int l, int m) {
      requireCounts(k, l, m);
      return IntStream.range(0, l)
          .mapToObj(g -> Positions.of(members(g, k, l, m).map(it -> it < k ? it : it + l)))
          .toList();
    }

    /** Returns the members of a group, with the global parities numbered from {@code k}. */
    private IntStream members(int group, int k, int l, int m) {
      return switch (this) {
        case AZURE -> part(group, l, k);
        case AZ -> IntStream.concat(part(group, l, k), part(group, l, m).map(it -> k + it));
        case AZURE_PLUS_ONE -> group < l - 1 ? part(group, l - 1, k) : IntStream.range(k, k + m);
        case UNIFORM -> part(group, l, k + m);
      };
    }

    /** Divides as evenly as possible, with the smaller parts first. */
    private static IntStream part(int index, int partCount, int total) {
      int size = total / partCount;
      int smaller = partCount - total % partCount;
      int from = index * size + Math.max(0, index - smaller);
      return IntStream.range(from, from + (index < smaller ? size : size + 1));
    }
  }

  public Shape {
    requireCounts(k, l, m);
    groups = List.copyOf(groups);
    if (groups.size() != l) {
      throw new IllegalArgumentException(
          "found %d local groups, expected one for each of the %d local parities"
              .formatted(groups.size(), l));
    }
    var uncovered = Positions.range(0, k + l + m).minus(Positions.range(k, k + l));
    for (var group : groups) {
      if (group.size() == 0 || group.minus(uncovered).size() > 0) {
        throw new IllegalArgumentException(
            ("found the local group %s, expected data shards %s or global parities %s that are in"
                    + " no other group")
                .formatted(group, Positions.range(0, k), Positions.range(k + l, k + l + m)));
      }
      uncovered = uncovered.minus(group);
    }
    if (l > 0 && uncovered.stream().anyMatch(shard -> shard < k)) {
      throw new IllegalArgumentException(
          "found no local group for the shards %s, expected one for each data shard"
              .formatted(uncovered.minus(Positions.range(k, k + l + m))));
    }
  }

  /** Creates the usual layout, in which local parity g covers the g-th {@code k/l} data shards. */
  public Shape(int k, int l, int m) {
    this(k, l, m, Family.AZURE.groups(k, l, m));
  }

  private static void requireCounts(int k, int l, int m) {
    if (k < 1 || l < 0 || m < 0 || l + m < 1 || k + l + m > MAX_SHARDS) {
      throw new IllegalArgumentException(
          ("found %d data shards and %d parities, expected at least one data shard, at least one"
                  + " parity and at most %d shards")
              .formatted(k, l + m, MAX_SHARDS));
    }
  }

  /**
   * Parses a scheme of copies, Reed-Solomon or LRC in the notations of {@link Redundancy#parse},
   * also with more shards. An LRC may name a layout, as in {@code Uniform-LRC(48,4,3)}, or the
   * shards that each local parity covers, as in {@code LRC(7,2,2:0-3,9/4-6,10)}.
   */
  public static Shape parse(String text) {
    var plain = text.strip().toLowerCase(Locale.ROOT);
    var rs = REED_SOLOMON.matcher(plain);
    if (rs.matches()) {
      int first = rs.group(1) == null ? 3 : 1;
      return new Shape(Integer.parseInt(rs.group(first)), 0, Integer.parseInt(rs.group(first + 1)));
    }
    var lrc = LRC.matcher(plain);
    if (!lrc.matches()) {
      // Replication, or an error that lists the notations.
      var redundancy = Redundancy.parse(text);
      if (!(redundancy instanceof Redundancy.ReedSolomon)) {
        throw new IllegalArgumentException(
            "found '%s', expected RS(K,M); choose Clay or Hitchhiker with --coder".formatted(text));
      }
      return new Shape(redundancy.k(), 0, redundancy.n() - redundancy.k());
    }
    int k = Integer.parseInt(lrc.group(2));
    int l = Integer.parseInt(lrc.group(3));
    int m = Integer.parseInt(lrc.group(4));
    if (l == 0) {
      throw new IllegalArgumentException("found '" + text + "', expected a local parity");
    }
    var family =
        Arrays.stream(Family.values())
            .filter(it -> lrc.group(1).matches(it.spellings))
            .findFirst()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "found '%s', expected a layout of LRC: lrc, azure, azure+1, uniform or azlrc"
                        .formatted(text)));
    return new Shape(
        k,
        l,
        m,
        lrc.group(5) == null
            ? family.groups(k, l, m)
            : Arrays.stream(lrc.group(5).split("/", -1)).map(Positions::parse).toList());
  }

  public int n() {
    return k + l + m;
  }

  public boolean isReplication() {
    return k == 1 && l == 0;
  }

  /** Returns true if the stripe has more shards than a code over GF(2^8) allows. */
  public boolean isWide() {
    return n() > Scheme.MAX_SHARDS;
  }

  /** Returns true if {@code k}, {@code l} and {@code m} alone describe the layout. */
  public boolean hasUsualGroups() {
    return l == 0 || (k % l == 0 && groups.equals(Family.AZURE.groups(k, l, m)));
  }

  /** Returns the number of lost shards that every coder must survive, whichever they are. */
  public int tolerance() {
    return l == 0 ? m : m + 1;
  }

  public Positions all() {
    return Positions.range(0, n());
  }

  public Positions data() {
    return Positions.range(0, k);
  }

  public Positions parity() {
    return Positions.range(k, n());
  }

  /** Returns the local group of a shard, or {@code l} if it is in none. */
  public int group(int shard) {
    int group = 0;
    while (group < l && shard != k + group && !groups.get(group).contains(shard)) {
      group++;
    }
    return group;
  }

  /** Returns the local group of each shard for coders in other languages, with -1 for none. */
  int[] groupOfEachShard() {
    return all().stream().map(this::group).map(group -> group == l ? -1 : group).toArray();
  }

  /**
   * Returns true if the layout has enough equations for this loss: each local parity makes up for
   * one shard of its group, and the global parities for the rest. A code that survives all such
   * losses is called maximally recoverable.
   */
  public boolean canSurvive(Positions lost) {
    return lost.size() - lost.stream().map(this::group).filter(it -> it < l).distinct().count()
        <= m;
  }

  /** Returns the other shards of the local group, or else the first {@code k} other shards. */
  public Positions usualRepairSources(int lost) {
    int group = group(lost);
    return group < l
        ? groups.get(group).with(k + group).minus(Positions.of(lost))
        : Positions.of(all().stream().filter(shard -> shard != lost).limit(k));
  }

  /**
   * Returns the AZ of each shard. If the local groups contain all shards and are as many as the
   * AZs, each AZ gets one group. Otherwise the shards are dealt to the AZs in turn, group by group.
   */
  public int[] azOfEachShard(int azCount) {
    int[] group = all().stream().map(this::group).toArray();
    if (l == azCount && Arrays.stream(group).allMatch(it -> it < l)) {
      return group;
    }
    var azs = new int[n()];
    int dealt = 0;
    for (int next = 0; next <= l; next++) {
      for (int shard = 0; shard < azs.length; shard++) {
        if (group[shard] == next) {
          azs[shard] = dealt++ % azCount;
        }
      }
    }
    return azs;
  }

  @Override
  public String toString() {
    if (l == 0) {
      return k == 1 && !isWide() ? n() + "x" : "RS(" + k + "," + m + ")";
    }
    var counts = "(" + k + "," + l + "," + m;
    for (var family : Family.values()) {
      if (groups.equals(family.groups(k, l, m))) {
        return family.label + counts + ")";
      }
    }
    return groups.stream()
        .map(Positions::ranges)
        .collect(Collectors.joining("/", "LRC" + counts + ":", ")"));
  }
}
