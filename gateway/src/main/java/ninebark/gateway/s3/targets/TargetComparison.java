package ninebark.gateway.s3.targets;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.s3.targets.ComparisonFormat.Answer;
import ninebark.gateway.s3.targets.ComparisonFormat.Summary;
import ninebark.gateway.s3.targets.ComparisonFormat.Terms;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.ReplicationBacklog;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;

/**
 * The target's side of a comparison with a source. It only reads.
 *
 * @param rules by which the target bucket itself is replicated
 * @param sites those of its targets that are second sites; one of them may be the source
 */
public record TargetComparison(
    Index index, Bucket bucket, Optional<ReplicationDocument> rules, Set<String> sites) {
  /** Most versions that one request reads for digests: four times what a source asks for. */
  private static final int MAX_SCANNED = 200_000;

  /** Returns the digests of the ranges; fewer if they have too many versions. */
  public List<Long> digests(ComparisonFormat.Request asked) throws IOException {
    var digests = new ArrayList<Long>();
    var scan = VersionScan.versions(index, bucket.id(), asked.after());
    int scanned = 0;
    for (var end : asked.ends()) {
      long digest = 0;
      for (var next = scan.next(end); next.isPresent(); next = scan.next(end)) {
        if (++scanned > MAX_SCANNED) {
          return digests;
        }
        if (asked.terms().include(next.get())) {
          digest += asked.terms().summarize(next.get()).all();
        }
      }
      digests.add(digest);
    }
    return digests;
  }

  /** Returns the state of each version that the request names. */
  public List<Answer> answers(ComparisonFormat.Request asked) throws IOException {
    var versions = asked.versions();
    var answers = new ArrayList<Answer>();
    for (var version : versions) {
      answers.add(compare(asked.terms(), version));
    }
    if (answers.stream().allMatch(Answer.EQUAL::equals)) {
      return answers;
    }
    // After the versions, so that a change or deletion between both reads is noticed.
    var tombstones = tombstones(versions);
    var backlog = ReplicationBacklog.read(index, bucket, sites::contains);
    for (int i = 0; i < versions.size(); i++) {
      var version = versions.get(i);
      var answer = answers.get(i);
      if (answer == Answer.MISSING) {
        answer = whyMissing(version, Optional.ofNullable(tombstones.get(version.name())));
      }
      boolean mayChange =
          answer != Answer.EQUAL && answer != Answer.MISSING && answer != Answer.EXPIRED;
      answers.set(i, mayChange && backlog.mayContain(version.name()) ? Answer.CHANGING : answer);
    }
    return answers;
  }

  private Answer compare(Terms terms, Summary asked) throws IOException {
    var key = asked.name().key();
    var head =
        new Query.HeadObject(bucket.id(), key, new VersionSelector.Exactly(asked.name().id()));
    var found = VersionState.of(key, index.query(head)).map(terms::summarize);
    if (found.isEmpty()) {
      return Answer.MISSING;
    }
    if (!found.get().lastModified().equals(asked.lastModified())) {
      return Answer.OTHER_TIME;
    }
    if (found.get().content() != asked.content()) {
      return Answer.OTHER_CONTENT;
    }
    if (found.get().all() == asked.all()) {
      return Answer.EQUAL;
    }
    return found.get().changedMillis() < asked.changedMillis()
        ? Answer.OTHER_ATTRIBUTES
        : Answer.NEWER_ATTRIBUTES;
  }

  /** A deletion that is not replicated from here was a loss, which the source repairs. */
  private Answer whyMissing(Summary asked, Optional<Tombstone> tombstone) {
    var same = tombstone.filter(each -> each.lastModified().equals(asked.lastModified()));
    if (same.isEmpty()) {
      return Answer.MISSING;
    }
    if (same.get().isExpired()) {
      return Answer.EXPIRED;
    }
    var key = asked.name().key().value();
    boolean isReplicated =
        rules.stream()
            .flatMap(document -> document.rules().stream())
            .anyMatch(rule ->
                rule.isEnabled()
                    && sites.contains(rule.destination())
                    && rule.copiesDeletions()
                    && key.startsWith(rule.prefix()));
    return isReplicated ? Answer.DELETED : Answer.MISSING;
  }

  private Map<VersionName, Tombstone> tombstones(List<Summary> versions) throws IOException {
    var names = versions.stream().map(Summary::name).collect(Collectors.toSet());
    var first = Optional.of(versions.getFirst().name().key());
    var last = Optional.of(versions.getLast().name().key());
    var found = new HashMap<VersionName, Tombstone>();
    var scan = VersionScan.tombstones(index, bucket.id(), first);
    for (var next = scan.next(last); next.isPresent(); next = scan.next(last)) {
      var name = next.get().name();
      if (names.contains(name)) {
        found.put(name, next.get());
      }
    }
    return found;
  }
}
