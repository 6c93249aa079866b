package ninebark.metadata.raft.transport;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.io.grpc.Drainable;
import org.apache.ratis.thirdparty.io.grpc.KnownLength;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/**
 * A request on a stream of {@link ReplicaService}, or the response to it.
 *
 * <pre>
 * offset  bytes  field (big-endian)
 *      0      8  number of the request, which its response repeats
 *      8      1  type: 0 request or successful response, 1 not the leader, 2 failure
 *      9      n  message; of type 1 the leader's address, empty if it is unknown; of type 2 the reason
 * </pre>
 */
@SuppressWarnings("ArrayRecordComponent") // Frames are never compared.
record ReplicaFrame(long number, Type type, byte[] message) {
  private static final int HEADER_BYTES = 9;

  enum Type {
    MESSAGE(0),
    NOT_LEADER(1),
    FAILURE(2);

    private final int code;

    Type(int code) {
      this.code = code;
    }

    static Type of(int code) throws IOException {
      for (var type : values()) {
        if (type.code == code) {
          return type;
        }
      }
      throw new IOException("frame of the index: has the unknown type " + code);
    }
  }

  /** Lets gRPC read and write frames. */
  static final MethodDescriptor.Marshaller<ReplicaFrame> MARSHALLER =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ReplicaFrame frame) {
          return new Encoded(frame);
        }

        @Override
        public ReplicaFrame parse(InputStream in) {
          try {
            return read(in);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private static ReplicaFrame read(InputStream in) throws IOException {
    var header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
    if (header.remaining() < HEADER_BYTES) {
      throw new IOException(
          "frame of the index: has %s bytes, expected at least %s"
              .formatted(header.remaining(), HEADER_BYTES));
    }
    long number = header.getLong();
    var type = Type.of(header.get());
    var message = new byte[in.available()];
    if (in.readNBytes(message, 0, message.length) < message.length) {
      throw new IOException("frame of the index: ends early");
    }
    return new ReplicaFrame(number, type, message);
  }

  /** The bytes of a frame, which gRPC takes without another copy. */
  private static final class Encoded extends InputStream implements KnownLength, Drainable {
    private final ReplicaFrame frame;

    Encoded(ReplicaFrame frame) {
      this.frame = frame;
    }

    @Override
    public int available() {
      return HEADER_BYTES + frame.message.length;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      target.write(
          ByteBuffer.allocate(HEADER_BYTES)
              .putLong(frame.number)
              .put((byte) frame.type.code)
              .array());
      target.write(frame.message);
      return available();
    }

    @Override
    public int read() {
      throw new UnsupportedOperationException("frames are only drained");
    }

    @Override
    public int read(byte[] target, int offset, int length) {
      return read();
    }
  }
}
