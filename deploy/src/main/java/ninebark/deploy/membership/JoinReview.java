package ninebark.deploy.membership;

import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.deploy.admin.disk.Addition;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.Planning;
import ninebark.deploy.setup.plan.StorePlanner;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.trust.ProcessRole;

/** Plans a join before anything is changed, and refuses it if it would harm the store unasked. */
public record JoinReview(Planning planning, Supplier<ClusterMap> map) {

  /** The losses that a join may cause only if its invitation accepts them. */
  public enum Loss {
    SPACE,
    PROTECTION;

    /** Returns the name of the option, and of the parameter, that accepts this loss. */
    String option() {
      return "accept-less-" + name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Returns lines on the store before and after the join; none if it adds no known drives.
   *
   * @param next the list with the new machine, in which a machine that it replaces is removed
   * @throws IllegalArgumentException with the reason if the join is refused
   */
  String check(
      Machine inviter, Machines next, Machine joining, List<Drive> drives, Set<Loss> accepted)
      throws IOException {
    if (drives.isEmpty() || !joining.has(ProcessRole.STORAGE) || !planning.planner().mayReshape()) {
      return "";
    }
    var config = planning.config();
    var now = map.get();
    var ofCluster = planning;
    if (now.domains().isSingleServer()) {
      now = ClusterPlan.ofFirstMember(now, config, inviter.name(), inviter.az());
      ofCluster = new Planning(planning.index(), config, StorePlanner.Kind.CLUSTER);
    }
    try {
      var disks = Addition.disks(drives, joining.name(), joining.az(), config);
      return requireAccepted(
          Addition.of(ofCluster, now, MemberMap.follow(now, next, disks).orElseThrow()), accepted);
    } catch (ConfigException impossible) {
      throw new IllegalArgumentException(Failures.describe(impossible), impossible);
    }
  }

  private static String requireAccepted(Addition result, Set<Loss> accepted) {
    if (result.shortage().isPresent()) {
      throw new IllegalArgumentException("its drives are too small.\n" + result.text().strip());
    }
    var losses = new EnumMap<Loss, String>(Loss.class);
    result.preview().lostSpace().ifPresent(text -> losses.put(Loss.SPACE, text));
    result
        .preview()
        .lostProtection()
        .ifPresent(_ -> losses.put(Loss.PROTECTION, "the store would survive fewer failures"));
    if (!accepted.containsAll(losses.keySet())) {
      throw new IllegalArgumentException(
          "with its drives, %s.%n%sNothing was changed. Give this machine more or larger drives, or repeat 'ninebark node invite' with %s, and join with the new token"
              .formatted(
                  String.join(", and ", losses.values()),
                  result.text(),
                  losses.keySet().stream()
                      .map(loss -> "--" + loss.option())
                      .collect(Collectors.joining(" "))));
    }
    return result.text();
  }
}
