package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.protocol.replication.ReplicationFormat;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.s3.targets.ComparisonFormat.Answer;
import ninebark.gateway.s3.targets.ComparisonFormat.Request;
import ninebark.gateway.s3.targets.ComparisonFormat.Summary;
import ninebark.gateway.s3.targets.ComparisonFormat.Terms;
import ninebark.gateway.s3.targets.VersionScan;
import ninebark.gateway.s3.targets.VersionStatuses;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionState;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.failure.Failures;

/**
 * Makes a range of keys equal at a target. It asks the target about each version, repairs what
 * differs, and asks again: only that answer counts. A version that fails delays no other. Threads:
 * one.
 *
 * @param statuses of the bucket's versions for this target
 */
record RangeRepair(
    VersionStatuses statuses,
    ReplicationScope scope,
    Terms terms,
    TargetBucket target,
    Sender sender,
    Listener listener) {
  /** If the target fails for so many versions of a page, the fault is not theirs. */
  private static final int MAX_TARGET_FAILURES = 100;

  /** Changes the target. Threads: safe. */
  interface Sender {
    int parallelCount();

    void send(List<VersionName> versions) throws IOException, InterruptedException;

    /**
     * Sends the lock and the annotations of a version. It weakens no lock.
     *
     * @param isNewer true to send its tags and its ACL too
     */
    void sendAttributes(ObjectInfo version, boolean isNewer)
        throws IOException, InterruptedException;

    void delete(VersionName version, boolean isBypass) throws IOException, InterruptedException;

    /** Returns true if a version without an id would replace an object of the target's own. */
    boolean wouldReplace(VersionState version) throws IOException, InterruptedException;

    /** Returns true if the target has failed, whichever version it was sent. */
    boolean isTargetFault(IOException failure);
  }

  /** Learns of the differences. */
  interface Listener {
    /** The target lacks a version that it has confirmed before. Called before the repair. */
    void lost() throws IOException;

    /** A version or a deletion could not be replicated. */
    void missing(VersionName version, String reason);

    /** A version differs, but the target's change of it may be on its way here. */
    void undecided();
  }

  void repair(BucketComparison.Suspect suspect) throws IOException, InterruptedException {
    var range = suspect.range();
    var scan = VersionScan.versions(statuses.index(), statuses.bucket(), range.after());
    var page = new ArrayList<VersionState>();
    for (var next = scan.next(range.end()); next.isPresent(); next = scan.next(range.end())) {
      var version = next.get();
      boolean isOnItsWay = scope.isLeftToFeed(version) && !terms.isFarAhead(version);
      if (scope.expects(version) && terms.include(version) && !isOnItsWay) {
        page.add(version);
      } else if (scope.expects(version)) {
        // The change feed still retries it.
        scope.failure(version).ifPresent(reason -> listener.missing(version.name(), reason));
      }
      if (page.size() == ComparisonFormat.MAX_ENTRIES) {
        repairVersions(page);
        page.clear();
      }
    }
    repairVersions(page);
    if (suspect.differs()) {
      repairDeletions(range);
    }
  }

  private void repairVersions(List<VersionState> page) throws IOException, InterruptedException {
    var answers = askAbout(page);
    if (scope.isResync()) {
      // An operator may ask for it because the target's lifecycle rule was a mistake.
      answers.replaceAll((_, answer) -> answer == Answer.EXPIRED ? Answer.MISSING : answer);
    }
    var differing = new ArrayList<VersionState>();
    for (var version : page) {
      if (answers.get(version.name()) != Answer.EQUAL) {
        // It may have been changed or deleted since the scan.
        statuses.find(version.name()).filter(scope::expects).ifPresent(differing::add);
      }
    }
    if (differing.stream()
        .anyMatch(each -> answers.get(each.name()) == Answer.MISSING && scope.wasConfirmed(each))) {
      listener.lost();
    }
    confirm(page.stream().filter(each -> answers.get(each.name()) == Answer.EQUAL).toList());
    var failures = send(differing, answers);
    var confirmed = new ArrayList<VersionState>();
    var results = askAbout(differing);
    for (var sent : differing) {
      var version = statuses.find(sent.name());
      var failure = Optional.ofNullable(failures.get(sent.name()));
      if (version.isPresent() && settle(version.get(), results.get(sent.name()), failure)) {
        confirmed.add(version.get());
      }
    }
    confirm(confirmed);
  }

  private void confirm(List<VersionState> versions) throws IOException {
    statuses.confirm(
        versions.stream()
            .filter(version -> !scope.isSettled(version))
            .flatMap(version -> version.object().stream())
            .toList());
  }

  /** Returns the failures. */
  private Map<VersionName, IOException> send(
      List<VersionState> versions, Map<VersionName, Answer> answers)
      throws IOException, InterruptedException {
    var failures = new ConcurrentHashMap<VersionName, IOException>();
    var small = new ArrayList<VersionName>();
    try (var threads = new ParallelKeys(sender.parallelCount())) {
      // The oldest first, so that the target need not renumber the versions of a key.
      for (var version : versions.reversed()) {
        var answer = answers.get(version.name());
        if (answer == Answer.MISSING && isSmall(version)) {
          small.add(version.name());
        } else {
          threads.start(() -> attempt(version.name(), () -> send(version, answer), failures));
        }
      }
      for (int first = 0; first < small.size(); first += ReplicationFormat.MAX_RECORDS) {
        var group =
            small.subList(first, Math.min(small.size(), first + ReplicationFormat.MAX_RECORDS));
        threads.start(() -> sendGroup(group, failures));
      }
      threads.finish();
    }
    var faults = failures.values().stream().filter(sender::isTargetFault).toList();
    if (faults.size() >= MAX_TARGET_FAILURES) {
      throw faults.getFirst();
    }
    return failures;
  }

  private static boolean isSmall(VersionState version) {
    return version.object().map(ObjectInfo::length).orElse(0L) <= Limits.INLINE_BYTES;
  }

  private void send(VersionState version, Answer answer) throws IOException, InterruptedException {
    switch (answer) {
      case MISSING -> sender.send(List.of(version.name()));
      case OTHER_TIME -> {
        if (version.id().equals(VersionId.NULL) && !sender.wouldReplace(version)) {
          sender.send(List.of(version.name()));
        }
      }
      case OTHER_ATTRIBUTES, NEWER_ATTRIBUTES -> {
        if (version.object().isPresent()) {
          // Changes from before the start of replication have no time.
          sender.sendAttributes(
              version.object().get(), answer == Answer.OTHER_ATTRIBUTES || scope.isResync());
        }
      }
      case EQUAL, OTHER_CONTENT, EXPIRED, DELETED, CHANGING -> {}
    }
  }

  private void sendGroup(List<VersionName> group, Map<VersionName, IOException> failures)
      throws IOException, InterruptedException {
    try {
      sender.send(group);
    } catch (IOException some) {
      for (var version : group) {
        attempt(version, () -> sender.send(List.of(version)), failures);
      }
    }
  }

  private static void attempt(
      VersionName version, ParallelKeys.Work work, Map<VersionName, IOException> failures)
      throws IOException, InterruptedException {
    try {
      work.run();
    } catch (IOException failed) {
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException("the server is stopping");
      }
      failures.put(version, failed);
    }
  }

  /** Records the result of a repair. Returns true if the target has the version. */
  private boolean settle(VersionState version, Answer answer, Optional<IOException> failure)
      throws IOException {
    var refusal = failure.map(RangeRepair::reason);
    var reason =
        switch (answer) {
          case EQUAL, EXPIRED, CHANGING -> Optional.<String>empty();
          // Without a refusal, the target has a stronger lock, or newer tags or ACL.
          case OTHER_ATTRIBUTES, NEWER_ATTRIBUTES -> refusal;
          case MISSING ->
              refusal.or(() -> scope.failure(version)).or(() -> Optional.of("it has not arrived"));
          case OTHER_TIME, OTHER_CONTENT ->
              refusal.or(() -> Optional.of("the target has another object with this version id"));
          case DELETED -> Optional.of("it was deleted at the target: delete it here too");
        };
    if (reason.isPresent()) {
      listener.missing(version.name(), reason.get());
      statuses.fail(version, reason.get());
    } else if (answer == Answer.CHANGING) {
      listener.undecided();
    } else if (answer == Answer.EXPIRED) {
      statuses.expire(version);
    }
    return reason.isEmpty() && answer != Answer.CHANGING && answer != Answer.EXPIRED;
  }

  private static String reason(IOException failure) {
    return failure instanceof S3Client.RequestRefusedException refused
        ? refused.reason()
        : Failures.describe(failure);
  }

  private void repairDeletions(BucketComparison.Range range)
      throws IOException, InterruptedException {
    var scan = VersionScan.tombstones(statuses.index(), statuses.bucket(), range.after());
    var page = new ArrayList<Tombstone>();
    for (var next = scan.next(range.end()); next.isPresent(); next = scan.next(range.end())) {
      if (!range.after().equals(Optional.of(next.get().key()))
          && scope.excludes(next.get(), terms.cutoff())) {
        page.add(next.get());
      }
      if (page.size() == ComparisonFormat.MAX_ENTRIES) {
        delete(page);
        page.clear();
      }
    }
    delete(page);
  }

  private void delete(List<Tombstone> page) throws IOException, InterruptedException {
    var kept = stillThere(page);
    var failures = new ConcurrentHashMap<VersionName, IOException>();
    try (var threads = new ParallelKeys(sender.parallelCount())) {
      for (var version : kept) {
        threads.start(() ->
            attempt(
                version.name(),
                () -> sender.delete(version.name(), version.cause() == Tombstone.Cause.BYPASS),
                failures));
      }
      threads.finish();
    }
    for (var version : stillThere(kept)) {
      var reason = Optional.ofNullable(failures.get(version.name())).map(RangeRepair::reason);
      listener.missing(
          version.name(),
          "it was deleted here, but the target keeps it: "
              + reason.orElse("its deletion needs a code of an MFA device"));
    }
  }

  /** Returns the removed versions that the target has, and that were not stored here again. */
  private List<Tombstone> stillThere(List<Tombstone> removed)
      throws IOException, InterruptedException {
    var answers = ask(removed.stream().map(Summary::of).toList());
    var kept = new ArrayList<Tombstone>();
    for (var version : removed) {
      var answer = answers.get(version.name());
      if (answer == Answer.CHANGING) {
        listener.undecided();
      } else if (answer == Answer.OTHER_CONTENT && statuses.find(version.name()).isEmpty()) {
        // A tombstone has the id and the time of its version, but no content.
        kept.add(version);
      }
    }
    return kept;
  }

  private Map<VersionName, Answer> askAbout(List<VersionState> versions)
      throws IOException, InterruptedException {
    return ask(versions.stream().map(terms::summarize).toList());
  }

  private Map<VersionName, Answer> ask(List<Summary> versions)
      throws IOException, InterruptedException {
    var byName = new HashMap<VersionName, Answer>();
    if (!versions.isEmpty()) {
      var answers = target.ask(new Request(terms, Optional.empty(), List.of(), versions)).answers();
      if (answers.size() != versions.size()) {
        throw new IOException(
            "comparison: found %d answers, expected %d".formatted(answers.size(), versions.size()));
      }
      for (int i = 0; i < versions.size(); i++) {
        byName.put(versions.get(i).name(), answers.get(i));
      }
    }
    return byName;
  }
}
