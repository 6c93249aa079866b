package ninebark.metadata.rows;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.record.RecordReader;
import ninebark.storagenode.record.RecordWriter;

/** Encodes commands for the log and for recovery records, as {@link RecordCodec} writes them. */
public final class CommandFormat {
  private static final RecordCodec<Command<?>> CODEC = RecordCodec.of(Command.class);

  /** With these names begin the commands that change settings. */
  private static final Set<String> SETTINGS =
      cases(Command.Settings.class)
          .map(Class::getSimpleName)
          .collect(Collectors.toUnmodifiableSet());

  private CommandFormat() {}

  private static Stream<Class<?>> cases(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(CommandFormat::cases)
        : Stream.of(type);
  }

  public static byte[] encode(Command<?> command) {
    return written(command).toArray();
  }

  /** Returns the feature level that a replica needs to apply this command. */
  public static int level(Command<?> command) {
    int level = written(command).level();
    return command instanceof Command.InPartition(var _, var inner)
        ? Math.max(level, level(decode(inner)))
        : level;
  }

  /** Returns true for a command that may change settings; reads only its name. */
  static boolean isOfSettings(ByteBuffer command) {
    // Its length is a count of one byte.
    var name = new byte[command.get()];
    command.get(name);
    return SETTINGS.contains(new String(name, StandardCharsets.UTF_8));
  }

  private static RecordWriter written(Command<?> command) {
    var to = new RecordWriter(512);
    CODEC.write(to, command);
    return to;
  }

  public static Command<?> decode(byte[] bytes) {
    return decode(bytes, 0, bytes.length);
  }

  public static Command<?> decode(byte[] bytes, int offset, int length) {
    try {
      return CODEC.decode(new RecordReader(bytes, offset, length));
    } catch (IOException e) {
      throw new DamagedRowException("command: cannot be decoded, " + Failures.describe(e));
    }
  }
}
