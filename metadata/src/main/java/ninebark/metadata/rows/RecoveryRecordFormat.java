package ninebark.metadata.rows;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Grant;
import ninebark.metadata.NewObject;
import ninebark.metadata.Precondition;
import ninebark.metadata.Versioning;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.record.RecordReader;
import ninebark.storagenode.record.RecordWriter;

/**
 * Recovery record in the last stripe of an object, part or annotation. It contains the commands
 * that reference the bytes, so that they can be replayed when the index is lost. Big-endian.
 *
 * <pre>
 *  at  bytes
 *   0      4  magic "NBde"
 *   4      1  version, 1
 *   5         a list of commands: CreateBucket and SetVersioning (without the bucket's documents),
 *             CreateUpload for a part, and last the command that references the bytes. Its content
 *             is empty and inline, because the headers of the shards contain the extents
 * </pre>
 *
 * <p>It has no checksum, because the header of the shard record that contains it has one.
 * Preconditions are omitted, because the objects that they refer to may be lost.
 */
public final class RecoveryRecordFormat {
  private static final int MAGIC = 0x4E426465;
  private static final int VERSION = 1;
  private static final RecordCodec<Commands> CODEC = RecordCodec.of(Commands.class);
  private static final Content OMITTED = new Content.Inline(new byte[0]);

  private RecoveryRecordFormat() {}

  private record Commands(List<Command<?>> commands) {}

  public static RecoveryRecord encode(Bucket bucket, Command.PutObject put) {
    return encode(bucket, List.of(withContent(put, OMITTED)));
  }

  public static RecoveryRecord encode(Bucket bucket, Command.PutAnnotation put) {
    return encode(bucket, List.of(withContent(put, OMITTED)));
  }

  /**
   * @param create the command that opened the part's upload
   */
  public static RecoveryRecord encode(
      Bucket bucket, Command.CreateUpload create, Command.PutPart put) {
    return encode(bucket, List.of(create, withContent(put, OMITTED)));
  }

  /**
   * Returns no record if it would be too long for a shard's header; such an object can only be
   * restored with the index.
   */
  private static RecoveryRecord encode(Bucket bucket, List<Command<?>> writing) {
    var commands = new ArrayList<Command<?>>();
    commands.add(
        new Command.CreateBucket(
            bucket.name(), bucket.owner(), bucket.region(), bucket.lock().isPresent(), Map.of()));
    if (bucket.versioning() != Versioning.OFF && bucket.lock().isEmpty()) {
      commands.add(new Command.SetVersioning(bucket.id(), bucket.versioning()));
    }
    writing.forEach(command -> commands.add(withoutGrants(command)));
    var out = new RecordWriter(512);
    out.writeInt(MAGIC);
    out.write(VERSION);
    CODEC.write(out, new Commands(commands));
    return out.size() > RecoveryRecord.MAX_BYTES - DataCipher.OVERHEAD_BYTES
        ? RecoveryRecord.NONE
        : RecoveryRecord.of(out.toArray());
  }

  /**
   * Removes the access control list. The record does not follow its changes, so a recovered object
   * could be open to accounts that have lost access. Also removes what only policies need.
   */
  private static Command<?> withoutGrants(Command<?> command) {
    return switch (command) {
      case Command.PutObject put when !put.object().grants().isEmpty() ->
          new Command.PutObject(
              put.bucket(),
              put.key(),
              with(put.object(), List.of(), put.object().content()),
              put.precondition());
      case Command.CreateUpload create
          when !create.grants().isEmpty() || !create.requested().isEmpty() ->
          new Command.CreateUpload(
              create.bucket(),
              create.key(),
              create.upload(),
              create.contentId(),
              create.storageClass(),
              create.owner(),
              create.headers(),
              create.checksum(),
              create.tags(),
              List.of(),
              create.lock());
      case Command.Keyspace<?> _,
          Command.Root<?> _,
          Command.Requested _,
          Command.InPartition _,
          Command.Transferred _ ->
          command;
    };
  }

  private static NewObject with(NewObject object, List<Grant> grants, Content content) {
    return new NewObject(
        object.etag(),
        object.length(),
        object.storageClass(),
        object.owner(),
        object.headers(),
        object.checksums(),
        object.tags(),
        grants,
        object.lock(),
        content,
        object.imported());
  }

  /**
   * Returns the commands to replay, in order.
   *
   * @param content the extents that were found on the disks
   * @throws DamagedRowException if the record is damaged or of a newer version
   */
  public static List<Command<?>> decode(RecoveryRecord recoveryRecord, Content content) {
    var commands = new ArrayList<Command<?>>();
    for (var command : read(new RecordReader(recoveryRecord.bytes()))) {
      commands.add(
          switch (command) {
            case Command.PutObject put -> withContent(put, content);
            case Command.PutAnnotation put -> withContent(put, content);
            case Command.PutPart put -> withContent(put, content);
            case Command.CreateUpload create -> create;
            case Command.CreateBucket create -> create;
            case Command.SetVersioning set -> set;
            case Command.Keyspace<?> _,
                Command.Root<?> _,
                Command.Requested _,
                Command.InPartition _,
                Command.Transferred _ ->
                throw new DamagedRowException(
                    "recovery record: found a command that stores nothing");
          });
    }
    return commands;
  }

  private static List<Command<?>> read(RecordReader from) {
    try {
      if (from.readInt() != MAGIC) {
        throw new DamagedRowException("recovery record: its magic number is wrong");
      }
      int version = from.readByte();
      if (version != VERSION) {
        throw new DamagedRowException(
            "recovery record: has version " + version + ", expected " + VERSION);
      }
      return CODEC.decode(from).commands();
    } catch (IOException e) {
      throw new DamagedRowException("recovery record: cannot be decoded, " + Failures.describe(e));
    }
  }

  private static Command.PutObject withContent(Command.PutObject put, Content content) {
    return new Command.PutObject(
        put.bucket(),
        put.key(),
        with(put.object(), put.object().grants(), content),
        Precondition.NONE);
  }

  private static Command.PutAnnotation withContent(Command.PutAnnotation put, Content content) {
    return new Command.PutAnnotation(
        put.bucket(),
        put.key(),
        put.version(),
        put.name(),
        put.etag(),
        put.length(),
        put.checksums(),
        content,
        Precondition.NONE);
  }

  private static Command.PutPart withContent(Command.PutPart put, Content content) {
    return new Command.PutPart(
        put.bucket(),
        put.key(),
        put.upload(),
        put.number(),
        put.etag(),
        put.length(),
        put.checksums(),
        content);
  }
}
