package ninebark.deploy.membership;

import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.Planning;
import ninebark.deploy.sizing.Addition;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.trust.ProcessRole;

/** Plans a join before anything is changed, and refuses it if it would harm the store unasked. */
public record JoinReview(Planning planning, Supplier<ClusterMap> map) implements Admission.Review {

  /** The losses that a join may cause only if its invitation accepts them. */
  public enum Loss {
    SPACE,
    PROTECTION;

    /** Returns the name of the option, and of the parameter, that accepts this loss. */
    public String option() {
      return "accept-less-" + name().toLowerCase(Locale.ROOT);
    }
  }

  @Override
  public String check(
      Machine inviter, Machines next, Machine joining, List<Drive> drives, Set<Loss> accepted)
      throws IOException {
    if (drives.isEmpty() || !joining.has(ProcessRole.STORAGE)) {
      return "";
    }
    var config = planning.config();
    var now = map.get();
    var kind = planning.kind();
    if (now.domains().isSingleServer()) {
      now = ClusterPlan.ofFirstMember(now, config, inviter.name(), inviter.az());
      kind = StorePlanner.Kind.CLUSTER;
    }
    var ofCluster = new Planning(planning.index(), config, kind, next::voterAzs);
    try {
      var disks = Addition.disks(drives, joining.name(), joining.az(), config);
      var result = Addition.of(ofCluster, now, MemberMap.follow(now, next, disks).orElseThrow());
      var refusal =
          refusal(result, accepted, "'ninebark node invite' with %s, and join with the new token");
      if (refusal.isPresent()) {
        throw new IllegalArgumentException(refusal.get());
      }
      return result.text();
    } catch (ConfigException impossible) {
      throw new IllegalArgumentException(Failures.describe(impossible), impossible);
    }
  }

  /** Returns the losses that further drives would cause, each with a sentence. */
  static Map<Loss, String> losses(Addition result) {
    var losses = new EnumMap<Loss, String>(Loss.class);
    result.preview().lostSpace().ifPresent(text -> losses.put(Loss.SPACE, text));
    result
        .preview()
        .lostProtection()
        .ifPresent(_ -> losses.put(Loss.PROTECTION, "the store would survive fewer failures"));
    return losses;
  }

  static String options(Set<Loss> losses) {
    return losses.stream().map(loss -> "--" + loss.option()).collect(Collectors.joining(" "));
  }

  /**
   * Returns the reason why a machine's drives are not taken with this consent.
   *
   * @param command what the owner must repeat, with a place for the missing options
   */
  static Optional<String> refusal(Addition result, Set<Loss> accepted, String command) {
    if (result.shortage().isPresent()) {
      return Optional.of("its drives are too small.\n" + result.text().strip());
    }
    var losses = losses(result);
    if (accepted.containsAll(losses.keySet())) {
      return Optional.empty();
    }
    return Optional.of(
        "with its drives, %s.%n%sNothing was changed. Give this machine more or larger drives, or repeat %s"
            .formatted(
                String.join(", and ", losses.values()),
                result.text(),
                command.formatted(options(losses.keySet()))));
  }
}
