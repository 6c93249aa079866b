package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import ninebark.deploy.admin.lifecycle.DocumentRules;
import ninebark.deploy.admin.lifecycle.NextAction;
import ninebark.gateway.protocol.document.InventoryDocument;
import ninebark.lifecycle.backup.Backup;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.LifecyclePreview;
import ninebark.lifecycle.rules.LifecyclePreview.Horizon;
import ninebark.lifecycle.tier.TierCommands;
import ninebark.metadata.Bucket;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.storagenode.units.Amounts;

/**
 * Finds out what background work would delete or send if the {@link RestoreHold} were released now.
 * It changes nothing. Threads: safe.
 */
public record HeldWork(
    Index index,
    DocumentRules rules,
    Supplier<ClassOrder> classOrder,
    LifecycleConfig config,
    Backup backup,
    TierCommands tiers,
    InstantSource clock) {
  private static final Map<Horizon, String> SOON =
      new TreeMap<>(Map.of(Horizon.NOW, "at once", Horizon.WITHIN_A_DAY, "within a day"));

  HoldView preview() throws IOException {
    var hold = new RestoreHold(index);
    var state = hold.state();
    var effects = new ArrayList<HoldView.Effect>();
    var buckets = hold.buckets();
    for (var bucket : buckets) {
      var subject = "bucket " + bucket.name();
      ofRules(bucket).forEach(text -> effects.add(new HoldView.Effect(subject, text)));
      ofReceivers(bucket).forEach(text -> effects.add(new HoldView.Effect(subject, text)));
    }
    if (state.scope().isPresent()) {
      addProviders(state, effects);
    }
    if (state.covers(RestoreHold.Scope.DISKS)) {
      effects.add(
          new HoldView.Effect(
              "disks",
              "garbage collection erases %s of deleted data, and later all data that the recovered index does not reference"
                  .formatted(Amounts.bytes(index.query(new Query.CountGarbage()).bytes()))));
    }
    for (var replica : state.lostWrites()) {
      effects.add(
          new HoldView.Effect(
              "lost writes",
              "their data is erased, so first save it with 'ninebark recover writes --to DIR' on "
                  + replica));
    }
    return new HoldView(
        state.scope(),
        state.isUnfinished(),
        buckets.stream().map(bucket -> bucket.name().value()).toList(),
        effects);
  }

  private List<String> ofRules(Bucket bucket) throws IOException {
    var evaluator = rules.rules(bucket, rules.isTiered(bucket));
    if (evaluator.isEmpty()) {
      return List.of();
    }
    var forecast =
        LifecyclePreview.of(
            index, bucket, evaluator.get(), classOrder.get(), config, clock.instant());
    var texts = new ArrayList<String>();
    for (var line : forecast.lines()) {
      SOON.forEach((horizon, when) -> {
        var tally = line.byHorizon().get(horizon);
        if (tally != null) {
          texts.add(
              "rule %s: %s, %s (%s), %s"
                  .formatted(
                      line.rule(),
                      NextAction.name(line.action(), bucket.versioning()),
                      Amounts.count(tally.count(), "time"),
                      Amounts.bytes(tally.bytes()),
                      when));
        }
      });
    }
    return texts.isEmpty() ? List.of("no lifecycle rule is due in the next 24 hours") : texts;
  }

  private List<String> ofReceivers(Bucket bucket) throws IOException {
    var waiting = new TreeMap<String, Long>();
    for (var feed : index.query(new Query.FindFeeds(bucket.id()))) {
      feed.positions()
          .forEach((consumer, position) ->
              waiting.merge(consumer, feed.last() - Math.max(0, position), Long::sum));
    }
    var texts = new ArrayList<String>();
    waiting.forEach((consumer, count) ->
        texts.add(
            (ChangeFeed.isReplication(consumer)
                    ? "replication sends %s to %s, and then whatever that site lacks"
                    : "notifications announce %s to %s")
                .formatted(Amounts.count(count, "change"), consumer)));
    for (var id : InventoryDocument.FAMILY.ids(bucket)) {
      texts.add("the inventory " + id + " is written when it is due");
    }
    return texts;
  }

  private void addProviders(RestoreHold.State state, List<HoldView.Effect> effects)
      throws IOException {
    for (var tier : new TreeMap<>(tiers.accesses()).entrySet()) {
      var name = tier.getKey();
      boolean isUsed =
          state.restoredTiers().contains(name)
              || !(tiers.isPaused(name) || state.covers(RestoreHold.Scope.DISKS));
      String text;
      if (isUsed) {
        text =
            "data of its class moves to %s, and packs that this store does not need are deleted there";
      } else if (tiers.isPaused(name)) {
        text =
            "stays paused, because %s may have versions that this store lacks; see 'ninebark lifecycle tier list'";
      } else {
        text =
            "is paused if %s is newer than the recovered index; 'ninebark recover store' adds its versions";
      }
      effects.add(new HoldView.Effect("tier " + name, text.formatted(tier.getValue())));
    }
    backup
        .status()
        .ifPresent(status ->
            effects.add(
                new HoldView.Effect(
                    "backup",
                    "continues at %s with the restored state, and deletes expired restore points there; if that folder has newer restore points than this store knows, the backup stops instead"
                        .formatted(status.url()))));
  }
}
