package ninebark.metadata.raft.routing;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import ninebark.metadata.Listing;
import ninebark.metadata.Query;
import ninebark.metadata.VersionListing;

/**
 * Fills the page of a listing from the following partitions. S3 allows short pages, but many
 * programs read only the first page of a small folder, and would miss objects after a split.
 */
final class FullPages {
  /** Returns a page that ends with a partition at the latest. */
  interface Source {
    <R> R query(Query<R> query) throws IOException;
  }

  private FullPages() {}

  /** Returns the result of any query; of a listing a page that is full, or the last one. */
  @SuppressWarnings("unchecked") // The result has the type that the query declares.
  static <R> R read(Query<R> query, Source source) throws IOException {
    return switch (query) {
      case Query.ListObjects list -> (R) objects(list, source);
      case Query.ListVersions list -> (R) versions(list, source);
      case Query.ListUploads list -> (R) uploads(list, source);
      case Query.ListChangedObjects _,
          Query.ListLifecycleCandidates _,
          Query.ListVersionStates _,
          Query.ListTombstones _,
          Query.OfRoot<?> _,
          Query.OfReplica<?> _,
          Query.OfKey<?> _,
          Query.OfAllPartitions<?> _ ->
          source.query(query);
    };
  }

  private static Listing objects(Query.ListObjects list, Source source) throws IOException {
    var page = source.query(list);
    while (page.truncated() && page.entries().size() < list.limit()) {
      var more =
          source.query(
              new Query.ListObjects(
                  list.bucket(),
                  list.prefix(),
                  list.delimiter(),
                  page.resumeAfter().orElseThrow(),
                  list.limit() - page.entries().size()));
      page =
          new Listing(
              joined(page.entries(), more.entries()),
              more.resumeAfter(),
              page.rowsRead() + more.rowsRead());
    }
    return page;
  }

  private static VersionListing versions(Query.ListVersions list, Source source)
      throws IOException {
    var page = source.query(list);
    while (page.resumeAfter().isPresent() && page.entries().size() < list.limit()) {
      var more =
          source.query(
              new Query.ListVersions(
                  list.bucket(),
                  list.prefix(),
                  list.delimiter(),
                  page.resumeAfter(),
                  list.limit() - page.entries().size()));
      page = new VersionListing(joined(page.entries(), more.entries()), more.resumeAfter());
    }
    return page;
  }

  private static Query.UploadListing uploads(Query.ListUploads list, Source source)
      throws IOException {
    var page = source.query(list);
    while (page.truncated() && size(page) < list.limit()) {
      var more =
          source.query(
              new Query.ListUploads(
                  list.bucket(),
                  list.prefix(),
                  list.delimiter(),
                  page.nextKey(),
                  page.nextUpload(),
                  list.limit() - size(page)));
      var last = size(more) == 0 ? page : more;
      page =
          new Query.UploadListing(
              joined(page.uploads(), more.uploads()),
              joined(page.commonPrefixes(), more.commonPrefixes()),
              more.truncated(),
              last.nextKey(),
              last.nextUpload());
    }
    return page;
  }

  private static int size(Query.UploadListing page) {
    return page.uploads().size() + page.commonPrefixes().size();
  }

  private static <T> List<T> joined(List<T> first, List<T> more) {
    return Stream.concat(first.stream(), more.stream()).toList();
  }
}
