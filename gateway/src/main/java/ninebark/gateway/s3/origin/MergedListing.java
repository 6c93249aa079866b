package ninebark.gateway.s3.origin;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.ReadScope;
import ninebark.metadata.VersionListing;

/**
 * A page of the objects that are here or in the origin, in the order of their keys. Threads: one.
 *
 * <p>The origin is listed first. An object that is copied meanwhile is then on both lists, and
 * never on neither.
 */
record MergedListing(
    Index index, OriginClient origin, AccountId owner, Query.ListObjects query, long startNanos) {
  /** Clients give up after about a minute. */
  private static final Duration MAX_DURATION = Duration.ofSeconds(30);

  /** A page of one of the stores, without entries behind its end. */
  private record Page(List<Listing.Entry> entries, Optional<String> end) {}

  Listing page() throws IOException {

    var after = query.after();
    while (true) {
      var old = missing(originPage(query.prefix(), query.delimiter(), after), after);
      var here =
          index.query(
              new Query.ListObjects(
                  query.bucket(), query.prefix(), query.delimiter(), after, query.limit()));
      var merged = merge(old, new Page(here.entries(), here.resumeAfter()));
      if (!merged.entries().isEmpty() || merged.resumeAfter().isEmpty()) {
        return merged;
      }
      // Everything on the origin's page was deleted here.
      after = advance(after, merged.resumeAfter().get());
    }
  }

  /** Returns the start of the next page, unless the origin repeats itself or the time is over. */
  private String advance(String after, String next) {
    if (compare(next, after) <= 0 || System.nanoTime() - startNanos > MAX_DURATION.toNanos()) {
      throw S3Error.UNFINISHED.because(
          "The old store takes too long to list its objects. Please try again.");
    }
    return next;
  }

  private Listing merge(Page old, Page here) {
    var byName = new TreeMap<String, Listing.Entry>(MergedListing::compare);
    old.entries().forEach(entry -> byName.put(entry.key(), entry));
    here.entries().forEach(entry -> byName.put(entry.key(), entry));
    // Behind the end of one page, entries may be missing.
    var end =
        old.end().isPresent() && here.end().isPresent()
            ? Optional.of(
                compare(old.end().get(), here.end().get()) < 0 ? old.end().get() : here.end().get())
            : old.end().or(here::end);
    var complete = end.isPresent() ? byName.headMap(end.get(), true) : byName;
    if (complete.size() <= query.limit()) {
      return new Listing(List.copyOf(complete.values()), end, complete.size());
    }
    var page = complete.values().stream().limit(query.limit()).toList();
    return new Listing(page, Optional.of(page.getLast().key()), complete.size());
  }

  /** Compares names by their UTF-8 bytes, as S3 sorts them. */
  private static int compare(String one, String other) {
    return Arrays.compareUnsigned(
        one.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8));
  }

  private Page originPage(String prefix, String delimiter, String after) throws IOException {
    var document = origin.list(prefix, delimiter, after);
    // What the index says about these keys must not be older than the origin's answer.
    ReadScope.forget();
    var entries = new ArrayList<Listing.Entry>();
    for (var element : document.children()) {
      switch (element.name()) {
        case "Contents" -> entries.add(key(element));
        case "CommonPrefixes" ->
            entries.add(new Listing.Entry.CommonPrefix(decode(element.required("Prefix"))));
        default -> {}
      }
    }
    boolean isTruncated = document.optional("IsTruncated").orElse("false").equals("true");
    return new Page(
        entries,
        isTruncated
            ? entries.stream().map(Listing.Entry::key).max(MergedListing::compare)
            : Optional.empty());
  }

  private Listing.Entry.Key key(XmlElement element) throws IOException {
    return new Listing.Entry.Key(
        decode(element.required("Key")),
        new ETag(element.required("ETag").replace("\"", "")),
        Long.parseLong(element.required("Size")),
        HttpDates.parseXml(element.required("LastModified"))
            .orElseThrow(() -> new IOException("found an invalid time in a listing")),
        StorageClasses.STANDARD,
        owner,
        List.of());
  }

  private static String decode(String text) throws IOException {
    return PercentCoding.decodeQuery(text)
        .orElseThrow(() -> new IOException("found an invalid key in a listing: " + text));
  }

  /** Returns a page of the origin without what was written or deleted here. */
  private Page missing(Page page, String after) throws IOException {
    var keys = new ArrayList<ObjectKey>();
    for (var entry : page.entries()) {
      if (entry instanceof Listing.Entry.Key key) {
        keys.add(new ObjectKey(key.key()));
      }
    }
    var missing = new HashSet<>(index.query(new Query.FindMissingKeys(query.bucket(), keys)));
    var entries = new ArrayList<Listing.Entry>();
    for (var entry : page.entries()) {
      boolean isMissing =
          switch (entry) {
            case Listing.Entry.Key key -> missing.contains(new ObjectKey(key.key()));
            // An earlier page has the common prefix to which its last name belongs.
            case Listing.Entry.CommonPrefix(var prefix) ->
                !after.startsWith(prefix) && hasObjects(prefix);
          };
      if (isMissing) {
        entries.add(entry);
      }
    }
    return new Page(entries, page.end());
  }

  /** Returns true unless all of the origin's objects with a prefix were deleted here. */
  private boolean hasObjects(String prefix) throws IOException {
    BucketId bucket = query.bucket();
    var first = index.query(new Query.ListVersions(bucket, prefix, "", Optional.empty(), 1));
    boolean isDeleted =
        !first.entries().isEmpty()
            && first.entries().getFirst() instanceof VersionListing.Entry.DeleteMarker;
    if (!isDeleted) {
      return true;
    }
    if (!index.query(new Query.ListObjects(bucket, prefix, "", "", 1)).entries().isEmpty()) {
      return true;
    }
    var after = "";
    while (true) {
      var page = originPage(prefix, "", after);
      if (!missing(page, "").entries().isEmpty()) {
        return true;
      }
      if (page.end().isEmpty()) {
        return false;
      }
      after = advance(after, page.end().get());
    }
  }
}
