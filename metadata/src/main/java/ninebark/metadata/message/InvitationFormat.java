package ninebark.metadata.message;

import java.io.IOException;
import ninebark.metadata.Partition;
import ninebark.storagenode.record.RecordCodec;

/**
 * A partition of which a server should have a replica: {@link MessageEnvelope} with magic "NBIV".
 */
public final class InvitationFormat {
  private static final int MAGIC = 0x4e424956;
  private static final RecordCodec<Partition> CODEC = RecordCodec.of(Partition.class);

  private InvitationFormat() {}

  public static byte[] encode(Partition partition) {
    return MessageEnvelope.seal(MAGIC, CODEC, partition);
  }

  public static Partition decode(byte[] message) throws IOException {
    return MessageEnvelope.open("invitation", MAGIC, CODEC, message);
  }
}
