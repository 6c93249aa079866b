package ninebark.gateway.remote.replication;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.s3.parameter.ReplicationStatus;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.ReplicationMark.State;
import ninebark.metadata.SettingTimes;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionState;

/**
 * Decides which versions a target must have, and which it must not have. Pure.
 *
 * @param arn the target
 * @param isResync true if everything that the rules select is expected, whatever its age
 * @param sentUntil time until which the change feed has sent everything
 */
record ReplicationScope(
    ReplicationDocument rules,
    String arn,
    SettingTimes times,
    boolean isResync,
    Instant sentUntil) {
  /**
   * Returns true if the target must have a version. If its rule excludes existing objects, only the
   * stored status shows that the version was written under that rule.
   */
  boolean expects(VersionState version) {
    var key = version.key().value();
    if (version.object().isEmpty()) {
      var started = times.of(DocumentName.REPLICATION.kind());
      return rules
          .ruleFor(arn, key, List.of())
          .filter(Rule::copiesMarkers)
          .filter(rule -> takesAll(rule) || !version.lastModified().isBefore(started))
          .isPresent();
    }
    var state = state(version.object().get());
    return (isResync || !state.equals(Optional.of(State.EXPIRED)))
        && rules
            .ruleFor(arn, key, version.object().get().tags())
            .filter(rule -> takesAll(rule) || state.isPresent())
            .isPresent();
  }

  private boolean takesAll(Rule rule) {
    return isResync || rule.copiesExisting();
  }

  /**
   * Returns true if the target must not have a removed version. A new rule does not reach back to
   * earlier deletions: the target may be kept to survive exactly those.
   */
  boolean excludes(Tombstone removed, Instant cutoff) {
    return !removed.isExpired()
        && !removed.removed().isAfter(cutoff)
        && !removed.removed().isBefore(times.of(SettingTimes.REPLICATION_RULES))
        && rules
            .ruleFor(arn, removed.key().value(), List.of())
            .filter(Rule::copiesDeletions)
            .isPresent();
  }

  /** Returns true if the stored status of a version is right, provided that the target has it. */
  boolean isSettled(VersionState version) {
    return isLeftToFeed(version)
        || version
            .object()
            .map(info ->
                state(info).map(State.COMPLETED::equals).orElse(ReplicationStatus.isReplica(info)))
            .orElse(true);
  }

  /** Returns true if the target has confirmed the version before. */
  boolean wasConfirmed(VersionState version) {
    return version.object().flatMap(this::state).equals(Optional.of(State.COMPLETED));
  }

  /** Returns the reason why the replication of a version has failed, if it has. */
  Optional<String> failure(VersionState version) {
    return version
        .object()
        .flatMap(info -> ReplicationMark.find(info, arn))
        .filter(ReplicationMark::hasFailed)
        .map(ReplicationMark::reason);
  }

  /** Returns true if the change feed has yet to send an object for the first time. */
  boolean isLeftToFeed(VersionState version) {
    return version.lastModified().isAfter(sentUntil)
        && version
            .object()
            .filter(info -> state(info).isEmpty() && !ReplicationStatus.isReplica(info))
            .isPresent();
  }

  private Optional<State> state(ObjectInfo version) {
    return ReplicationMark.find(version, arn).map(ReplicationMark::state);
  }
}
