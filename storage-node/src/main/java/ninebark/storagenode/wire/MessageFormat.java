package ninebark.storagenode.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.record.RecordReader;
import ninebark.storagenode.record.UnknownNameException;

/**
 * Encodes messages as the fields of a frame with {@link RecordCodec}. Kind 1 is a request, kind 2 a
 * reply.
 */
final class MessageFormat {
  private static final int REQUEST = 1;
  private static final int REPLY = 2;
  private static final RecordCodec<Message.Request> REQUESTS =
      RecordCodec.of(Message.Request.class);
  private static final RecordCodec<Message.Reply> REPLIES = RecordCodec.of(Message.Reply.class);

  private MessageFormat() {}

  static int kind(Message message) {
    return switch (message) {
      case Message.Request _ -> REQUEST;
      case Message.Reply _ -> REPLY;
    };
  }

  static byte[] encode(Message message) {
    return switch (message) {
      case Message.Request request -> REQUESTS.encode(request);
      case Message.Reply reply -> REPLIES.encode(reply);
    };
  }

  /**
   * @param fields a buffer that is backed by an array
   */
  static Message decode(int kind, ByteBuffer fields) throws WireFormatException {
    var in =
        new RecordReader(
            fields.array(), fields.arrayOffset() + fields.position(), fields.remaining());
    try {
      return switch (kind) {
        case REQUEST -> request(in);
        case REPLY -> REPLIES.decode(in);
        default -> throw new WireFormatException("frame: expected kind 1 or 2, found " + kind);
      };
    } catch (WireFormatException unknown) {
      throw unknown;
    } catch (IOException bad) {
      throw new WireFormatException(
          "frame of kind " + kind + ": cannot be decoded: " + Failures.describe(bad));
    }
  }

  /**
   * Decodes a request. An unknown one, sent by a newer build, becomes a message too, so that the
   * connection survives.
   */
  private static Message.Request request(RecordReader in) throws IOException {
    try {
      return REQUESTS.decode(in);
    } catch (UnknownNameException newer) {
      return new Message.Unknown(newer.getMessage());
    }
  }
}
