package ninebark.deploy.admin.disk;

import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.deploy.setup.plan.Planning;
import ninebark.deploy.sizing.ChangePreview;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.StorageClassConfig;

/**
 * The result of choosing the codes of a store again, as {@code ninebark disk codes} shows it.
 *
 * @param otherClasses the new codes of those storage classes that change, unless STANDARD gets the
 *     same
 * @param isNeeded false if the store has these codes already
 */
public record CodeChange(ChangePreview preview, List<String> otherClasses, boolean isNeeded) {
  static CodeChange of(Planning planning, ClusterMap now, ClusterMap next, GroupBytes stored) {
    var before = now.codes().orElse(ChosenCodes.NONE).byClass();
    var after = new TreeMap<>(next.codes().orElseThrow().byClass());
    var standard = after.get(StorageClassConfig.STANDARD);
    boolean changesStandard = !Objects.equals(standard, before.get(StorageClassConfig.STANDARD));
    after
        .entrySet()
        .removeIf(one ->
            one.getValue().equals(before.get(one.getKey()))
                || (changesStandard && one.getValue().equals(standard)));
    return new CodeChange(
        ChangePreview.of(planning, now, next, stored),
        after.entrySet().stream()
            .map(one -> one.getKey() + " gets " + one.getValue().longTerm())
            .toList(),
        !next.codes().equals(now.codes()) || !next.groups().equals(now.groups()));
  }

  String text(boolean isApplied) {
    if (!isNeeded) {
      return preview.after().map(side -> side.text("Now:")).orElse("")
          + "A new store would get the same codes, so there is nothing to change.\n";
    }
    return preview.text()
        + otherClasses.stream().map("%s.%n"::formatted).collect(Collectors.joining())
        + (isApplied
            ? "New data has these codes from now on; 'ninebark lifecycle reencode' shows how the older data follows.\n"
            : "Nothing was changed. To agree, add --yes%s.%n"
                .formatted(
                    preview.lostProtection().isPresent() ? " --accept-less-protection" : ""));
  }
}
