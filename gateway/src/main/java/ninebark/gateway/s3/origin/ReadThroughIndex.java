package ninebark.gateway.s3.origin;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Lookup;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;

/**
 * The index for requests that concern buckets with an origin. It finds and lists also the objects
 * of the origin. An object is copied before its content is read, or a command depends on it.
 * Threads: safe.
 */
public record ReadThroughIndex(Index index, Origins origins, ObjectFetcher fetcher)
    implements ForwardingIndex {
  @Override
  @SuppressWarnings("unchecked") // The result has the type that the query declares.
  public <R> R query(Query<R> query) throws IOException {
    return switch (query) {
      case Query.ListObjects list -> {
        var origin = origins.client(list.bucket());
        yield origin.isEmpty()
            ? index.query(query)
            : (R)
                new MergedListing(
                        index,
                        origin.get(),
                        origins.bucket(list.bucket()).owner(),
                        list,
                        System.nanoTime())
                    .page();
      }
      case Query.HeadObject(var bucket, var key, var version) -> {
        var result = index.query(query);
        var found =
            isMissing((Lookup<?>) result, version)
                ? origins.find(bucket, key)
                : Optional.<ObjectInfo>empty();
        yield found.isPresent() ? (R) new Lookup.Hit<>(found.get()) : result;
      }
      case Query.ReadObject(var bucket, var key, var version) ->
          queryAfterFetch(query, bucket, key, version);
      case Query.ReadAnnotation(var bucket, var key, var version, var _) ->
          queryAfterFetch(query, bucket, key, version);
      case Query.ListAnnotations list ->
          queryAfterFetch(query, list.bucket(), list.key(), list.version());
      case Query.ReadVersions _,
          Query.ReadReferences _,
          Query.ReadBodies _,
          Query.FindUpload _,
          Query.FindCompletedUpload _,
          Query.ListParts _,
          Query.FindFeed _,
          Query.ListStoredParts _,
          Query.ReadParts _,
          Query.ReadSlice _,
          Query.ReadPart _,
          Query.ListUploads _,
          Query.ListVersions _,
          Query.ListChangedObjects _,
          Query.ListLifecycleCandidates _,
          Query.ListVersionStates _,
          Query.ListTombstones _,
          Query.OfRoot<?> _,
          Query.OfReplica<?> _,
          Query.OfAllPartitions<?> _ ->
          index.query(query);
    };
  }

  private <R> R queryAfterFetch(
      Query<R> query, BucketId bucket, ObjectKey key, VersionSelector version) throws IOException {
    var result = index.query(query);
    if (!isMissing((Lookup<?>) result, version)) {
      return result;
    }
    fetcher.fetch(bucket, key);
    return index.query(query);
  }

  /** Returns true if the origin may have the version. Its versions have no ids. */
  private static boolean isMissing(Lookup<?> result, VersionSelector version) {
    return switch (result) {
      case Lookup.Hit<?> _, Lookup.DeleteMarker<?> _ -> false;
      case Lookup.NoSuchKey<?> _, Lookup.NoSuchVersion<?> _ -> isWithoutId(version);
    };
  }

  private static boolean isWithoutId(VersionSelector version) {
    return switch (version) {
      case VersionSelector.Current() -> true;
      case VersionSelector.Exactly(var id) -> id.equals(VersionId.NULL);
    };
  }

  @Override
  public <R extends Reply> R submit(Command<R> command) throws IOException {
    prepare(command);
    return index.submit(command);
  }

  @Override
  public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
      throws IOException {
    for (var command : commands) {
      prepare(command);
    }
    return index.submitAll(commands);
  }

  /** Copies the objects on which a command depends. */
  private void prepare(Command<?> command) throws IOException {
    switch (command) {
      case Command.VersionChange change -> fetch(change);
      case Command.RestoreObject restore -> fetch(restore);
      case Command.RenameObject rename -> {
        fetcher.fetch(rename.bucket(), rename.source());
        fetchFor(rename.precondition(), rename);
      }
      case Command.PutObject put -> fetchFor(put.precondition(), put);
      case Command.CopyObject copy -> fetchFor(copy.precondition(), copy);
      case Command.CompleteUpload complete -> fetchFor(complete.precondition(), complete);
      case Command.DeleteObject delete -> fetchFor(delete.precondition(), delete);
      case Command.ImportDeleteMarker _,
          Command.BeginTransfer _,
          Command.EndTransfer _,
          Command.CreateUpload _,
          Command.PutPart _,
          Command.AbortUpload _,
          Command.Expire _,
          Command.RecordAccess _,
          Command.Transition _,
          Command.Root<?> _,
          Command.Requested _,
          Command.InPartition _,
          Command.Transferred _ -> {}
    }
  }

  private void fetchFor(Precondition precondition, Command.Keyspace<?> command) throws IOException {
    if (!(precondition instanceof Precondition.None)) {
      fetch(command);
    }
  }

  private void fetch(Command.Keyspace<?> command) throws IOException {
    fetcher.fetch(command.bucket(), command.key());
  }
}
