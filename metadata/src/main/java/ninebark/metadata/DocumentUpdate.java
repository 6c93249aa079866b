package ninebark.metadata;

import java.io.IOException;
import java.util.Optional;

/** Derives the next text of a bucket's document from the stored text. */
public interface DocumentUpdate {
  /** Returns the next text. An empty value stands for a document that does not exist. */
  Optional<String> next(Optional<String> stored) throws IOException;

  /**
   * Applies an update atomically. It runs again if any setting of the bucket changes meanwhile, so
   * it may also depend on the bucket's other documents.
   *
   * @return false if the bucket no longer exists
   */
  static boolean apply(Index index, Bucket bucket, DocumentName name, DocumentUpdate update)
      throws IOException {
    for (int attempt = 0; attempt < Reports.MAX_ATTEMPTS; attempt++) {
      var current =
          index
              .query(new Query.FindBucket(bucket.name()))
              .filter(found -> found.id().equals(bucket.id()));
      if (current.isEmpty()) {
        return false;
      }
      var stored = index.query(new Query.ReadDocument(bucket.id(), name));
      var next = update.next(stored);
      if (next.equals(stored)) {
        return true;
      }
      switch (index.submit(
          new Command.ReplaceDocument(bucket.id(), current.get().epoch(), name, next))) {
        case Reply.ReplaceDocument.Replaced() -> {
          return true;
        }
        case Reply.ReplaceDocument.BucketChanged() -> {}
        case Reply.ReplaceDocument.TooManyDocuments(int limit) ->
            throw new IOException(
                "bucket %s: has %d configurations, which is the limit"
                    .formatted(bucket.name(), limit));
      }
    }
    throw new IOException(
        "bucket %s: its settings keep changing; try again".formatted(bucket.name()));
  }
}
