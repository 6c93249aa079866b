package ninebark.metadata.raft.health;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.metadata.rows.RecordRow;
import ninebark.storagenode.record.RecordCodec;

/**
 * A replica's answer to a probe: who leads its group, and how healthy its server is.
 *
 * <p>A probe is a request for the term whose body consists of zeros. Probe and reply are larger
 * than a packet, so a link that drops full packets counts as cut. The reply is the same padding and
 * a {@link RecordRow}.
 *
 * @param leader the leader's address
 * @param reachesLeader true if this replica can forward requests to the leader without delay
 */
public record ProbeReply(
    long term, Optional<String> leader, boolean reachesLeader, GroupHealth.Server server) {
  private static final byte[] PADDING = new byte[2000];
  private static final byte[] KEY = "ninebark-probe".getBytes(StandardCharsets.US_ASCII);
  private static final RecordRow<ProbeReply> FORMAT =
      new RecordRow<>("reply to a probe", 'h', RecordCodec.of(ProbeReply.class));

  /** Probes a replica. */
  public static CompletableFuture<ProbeReply> request(
      ReplicaConnections connections, String address) {
    return connections.request(address, Kind.TERM, PADDING).thenApply(ProbeReply::decode);
  }

  public static boolean isProbe(byte[] request) {
    return Arrays.equals(request, PADDING);
  }

  private static ProbeReply decode(byte[] response) {
    return FORMAT.decode(KEY, Arrays.copyOfRange(response, PADDING.length, response.length));
  }

  public byte[] encode() {
    var row = FORMAT.encode(KEY, this);
    return ByteBuffer.allocate(PADDING.length + row.length).put(PADDING).put(row).array();
  }
}
