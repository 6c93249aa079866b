package ninebark.metadata.raft.transport;

import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.internal.DnsNameResolverProvider;

/**
 * Directs connections to the replicas whose machines have new addresses.
 *
 * <p>The Raft logs record the address with which a replica has joined. To change that record needs
 * a majority, which a cluster lacks if all its machines have moved. So the recorded address is only
 * a permanent name, and each new connection looks up where that replica is now.
 *
 * <p>Ratis builds its connections itself, and they can be directed only through gRPC's registry of
 * name resolvers. That registry is global, so all open instances of this class apply to the whole
 * process.
 *
 * <p>Threads: safe.
 */
public final class MovedReplicas implements AutoCloseable {
  private static final List<MovedReplicas> OPEN = new CopyOnWriteArrayList<>();

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Resolvers());
  }

  private final Supplier<Map<String, Move>> moves;

  /**
   * @param address the present {@code HOST:PORT}
   * @param version is higher for a later move of the same replica
   */
  public record Move(String address, long version) {}

  /**
   * @param moves returns the latest known move of each replica, by its recorded address
   */
  public MovedReplicas(Supplier<Map<String, Move>> moves) {
    this.moves = moves;
    OPEN.add(this);
  }

  /** Returns the present {@code HOST:PORT} of the replica with a recorded address. */
  public static String locate(String recorded) {
    return OPEN.stream()
        .flatMap(one -> Stream.ofNullable(one.moves.get().get(recorded)))
        .max(Comparator.comparingLong(Move::version))
        .map(Move::address)
        .orElse(recorded);
  }

  @Override
  public void close() {
    OPEN.remove(this);
  }

  /** Takes the place of DNS for targets without a scheme, because its priority is higher. */
  private static final class Resolvers extends NameResolverProvider {
    private final DnsNameResolverProvider dns = new DnsNameResolverProvider();

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return dns.priority() + 1;
    }

    /** A host with this name would be taken for the scheme, so it contains a plus sign. */
    @Override
    public String getDefaultScheme() {
      return "ninebark+replica";
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
      var recorded = target.getPath().substring(1);
      var present = dns.newNameResolver(URI.create("dns:///" + locate(recorded)), arguments);
      return new NameResolver() {
        // By this name, the check of the certificate knows which replica to expect.
        @Override
        public String getServiceAuthority() {
          return recorded;
        }

        @Override
        public void start(Listener2 listener) {
          present.start(listener);
        }

        @Override
        public void refresh() {
          present.refresh();
        }

        @Override
        public void shutdown() {
          present.shutdown();
        }
      };
    }
  }
}
