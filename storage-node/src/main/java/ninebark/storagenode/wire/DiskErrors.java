package ninebark.storagenode.wire;

import java.io.IOException;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskSuspectException;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.task.PeerUnreachableException;

/** Converts a disk's exceptions to messages and back. */
final class DiskErrors {
  private static final int MAX_TEXT_CHARS = 1000;

  /**
   * The end of a node's reply to a request that its release does not know. Released nodes send no
   * other sign of that, so this text is part of the protocol and must never be reworded.
   */
  static final String UNKNOWN_REQUEST = ": upgrade this node";

  private DiskErrors() {}

  /** Returns true if a request has failed because the node's release does not know it. */
  static boolean isUnknownRequest(IOException failure) {
    return Failures.describe(failure).endsWith(UNKNOWN_REQUEST);
  }

  static Message.Failed of(IOException failure) {
    var error =
        switch (failure) {
          case ShardMissingException _ -> Message.DiskError.MISSING;
          case ShardDamagedException _ -> Message.DiskError.DAMAGED;
          case DiskFullException _ -> Message.DiskError.FULL;
          case DiskSuspectException _ -> Message.DiskError.SUSPECT;
          case DiskOfflineException _ -> Message.DiskError.OFFLINE;
          case DiskTimeoutException _ -> Message.DiskError.TIMEOUT;
          case PeerUnreachableException _ -> Message.DiskError.PEER_UNREACHABLE;
          default -> Message.DiskError.OTHER;
        };
    return new Message.Failed(error, truncate(Failures.describe(failure)));
  }

  static String truncate(String message) {
    return message.length() <= MAX_TEXT_CHARS ? message : message.substring(0, MAX_TEXT_CHARS);
  }

  static IOException exception(Message.Failed failed, String node) {
    var message = node + ": " + failed.message();
    return switch (failed.error()) {
      case MISSING -> new ShardMissingException(message);
      case DAMAGED -> new ShardDamagedException(message);
      case FULL -> new DiskFullException(message);
      case SUSPECT -> new DiskSuspectException(message);
      case OFFLINE -> new DiskOfflineException(message);
      case TIMEOUT -> new DiskTimeoutException(message);
      case PEER_UNREACHABLE -> new PeerUnreachableException(message);
      case REFUSED, OTHER -> new IOException(message);
    };
  }
}
