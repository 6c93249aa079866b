package ninebark.metadata.ratis;

import java.util.Optional;
import org.apache.ratis.server.RaftServer;

/** The effects of a server's health on its replicas. Threads: safe; no method blocks. */
public interface ServerFitness {
  /** Notes that a replica is about to write entries or a snapshot; returns false without room. */
  boolean admitWrite(RaftServer.Division replica);

  /** Returns why this server lets the others stand for election first; empty if it does not. */
  Optional<String> staysAway();
}
