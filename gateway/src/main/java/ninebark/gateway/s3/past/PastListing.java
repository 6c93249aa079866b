package ninebark.gateway.s3.past;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Index;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PastVersions;
import ninebark.metadata.Query;
import ninebark.metadata.VersionListing.Entry;
import ninebark.metadata.VersionListing.Position;

/**
 * A page of the objects that a bucket had at a moment. It reads all versions, and of a common
 * prefix only those until the first object. Threads: one.
 */
final class PastListing {
  private static final int VERSIONS_PER_QUERY = 1_000;

  /** After so many queries, the page ends, also if it is not full. */
  private static final int MAX_QUERIES = 100;

  /** Sorted behind all other characters. */
  private static final String LAST_CHARACTER = Character.toString(Character.MAX_CODE_POINT);

  private final Index index;
  private final Query.ListObjects list;
  private final PastVersions past;
  private final List<Listing.Entry> entries = new ArrayList<>();

  /** The last key whose state is known; empty for none. */
  private String decided = "";

  /** The key of the last version that was read. */
  private String reading = "";

  private Optional<Position> position;

  PastListing(Index index, Query.ListObjects list, PastVersions past) {
    this.index = index;
    this.list = list;
    this.past = past;
    position = list.after().isEmpty() ? Optional.empty() : Optional.of(behind(list.after()));
  }

  /** Returns the position behind a key, or behind all keys with a common prefix. */
  private Position behind(String name) {
    if (!commonPrefix(name).equals(Optional.of(name))) {
      return new Position(name, Optional.empty());
    }
    int free = ObjectKey.MAX_BYTES - name.getBytes(StandardCharsets.UTF_8).length;
    return new Position(name + LAST_CHARACTER.repeat(free / 4), Optional.empty());
  }

  private Optional<String> commonPrefix(String key) {
    int end =
        list.delimiter().isEmpty() || !key.startsWith(list.prefix())
            ? -1
            : key.indexOf(list.delimiter(), list.prefix().length());
    return end < 0
        ? Optional.empty()
        : Optional.of(key.substring(0, end + list.delimiter().length()));
  }

  Listing page() throws IOException {
    long rows = 0;
    for (int queries = 1; ; queries++) {
      var page =
          index.query(
              new Query.ListVersions(
                  list.bucket(), list.prefix(), "", position, VERSIONS_PER_QUERY));
      rows += page.entries().size();
      position = page.resumeAfter();
      for (var entry : page.entries()) {
        var key = entry.key();
        if (!key.equals(reading)) {
          reading = key;
          past.beginKey();
        }
        if (key.equals(decided) || !PastIndex.existed(past, entry)) {
          continue;
        }
        decided = key;
        if (entry instanceof Entry.Version version) {
          if (entries.size() == list.limit()) {
            return new Listing(entries, Optional.of(entries.getLast().key()), rows);
          }
          var prefix = commonPrefix(key);
          if (prefix.isPresent()) {
            entries.add(new Listing.Entry.CommonPrefix(prefix.get()));
            position = Optional.of(behind(prefix.get()));
            break;
          }
          entries.add(object(version));
        }
      }
      if (position.isEmpty()) {
        return new Listing(entries, Optional.empty(), rows);
      }
      boolean canEnd =
          position.get().key().equals(decided)
              && !commonPrefix(decided).equals(Optional.of(decided));
      if (queries >= MAX_QUERIES && canEnd) {
        return new Listing(entries, Optional.of(decided), rows);
      }
    }
  }

  private static Listing.Entry object(Entry.Version version) {
    return new Listing.Entry.Key(
        version.key(),
        version.etag(),
        version.length(),
        version.lastModified(),
        version.storageClass(),
        version.owner(),
        version.checksums());
  }
}
