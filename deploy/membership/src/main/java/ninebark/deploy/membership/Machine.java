package ninebark.deploy.membership;

import com.google.re2j.Pattern;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import ninebark.metadata.raft.IndexPeer;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;

/**
 * A member of a cluster, or a former member. Its key identifies it. Only the machine itself changes
 * its address or its roles, and others only mark it as removed.
 *
 * @param name names its storage node and its index replica, so it is used only once
 * @param host by which the other machines reach it
 * @param port the first of its three ports: for its disks, its index replica, and joins
 * @param key the fingerprint of its key
 * @param roles all of them, if a stored entry names none
 * @param version counts the changes that the machine has made to this entry
 * @param raftAddress the {@code HOST:PORT} that the Raft logs have for its replica, if that is not
 *     its second port; see {@link ninebark.metadata.raft.transport.MovedReplicas}
 * @param rack empty if the machine is a rack of its own. The name counts within its AZ
 * @param isConverted true if it had its disks and keys before it was admitted: it has rejoined, or
 *     release 0.3.0 has converted it
 */
public record Machine(
    String name,
    String az,
    String host,
    int port,
    String key,
    boolean isRemoved,
    @Since(3) Set<ProcessRole> roles,
    @Since(3) long version,
    @Since(3) Optional<String> raftAddress,
    @Since(3) boolean isConverted,
    @Since(5) Optional<String> rack) {
  /** Orders the entries of one machine so that the last is the valid one on every member. */
  static final Comparator<Machine> PRECEDENCE =
      Comparator.comparing(Machine::isRemoved)
          .thenComparingLong(Machine::version)
          .thenComparing(Machine::toString);

  /** Follows the ports of S3 and of the admin listener. */
  public static final int DEFAULT_PORT = 9002;

  /** The number of consecutive ports of a machine. */
  public static final int PORT_COUNT = 3;

  /** Leaves room for a number after a name. */
  static final int MAX_WISHED_NAME = 56;

  private static final Pattern REPLICA_NAME = Pattern.compile("[a-z0-9][a-z0-9-]{0,62}");
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}");
  private static final Pattern HOST = Pattern.compile("[a-zA-Z0-9._-]{1,253}");
  private static final int MAX_PORT = 65_533;

  public Machine {
    roles = Collections.unmodifiableSet(EnumSet.copyOf(roles.isEmpty() ? ProcessRole.ALL : roles));
    if (roles.contains(ProcessRole.INDEX)) {
      require(REPLICA_NAME, name, "name of a machine", "1 to 63 of a-z, 0-9 and '-'");
    }
    require(
        NAME, name, "name of a machine", "1 to 63 letters, digits, dots, dashes and underscores");
    require(NAME, az, "AZ", "1 to 63 letters, digits, dots, dashes and underscores");
    rack.ifPresent(text ->
        require(NAME, text, "rack", "1 to 63 letters, digits, dots, dashes and underscores"));
    require(HOST, host, "address of a machine", "a host name or an IPv4 address");
    if (port < 1 || port > MAX_PORT || host.equals("0.0.0.0")) {
      throw new IllegalArgumentException(
          "address of a machine: found %s:%d, expected one that other machines can connect to"
              .formatted(host, port));
    }
  }

  /** Creates a machine that names no rack. */
  public Machine(
      String name,
      String az,
      String host,
      int port,
      String key,
      boolean isRemoved,
      Set<ProcessRole> roles,
      long version,
      Optional<String> raftAddress,
      boolean isConverted) {
    this(
        name,
        az,
        host,
        port,
        key,
        isRemoved,
        roles,
        version,
        raftAddress,
        isConverted,
        Optional.empty());
  }

  /** Returns a new member. */
  public static Machine of(
      String name, String az, InetSocketAddress address, String key, Set<ProcessRole> roles) {
    return new Machine(
        name,
        az,
        address.getHostString(),
        address.getPort(),
        key,
        false,
        roles,
        0,
        Optional.empty(),
        false);
  }

  private static void require(Pattern pattern, String text, String what, String expected) {
    if (!pattern.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "%s: found '%s', expected %s".formatted(what, text, expected));
    }
  }

  public Machine removed() {
    return new Machine(
        name, az, host, port, key, true, roles, version, raftAddress, isConverted, rack);
  }

  /** Returns a later version of this entry. */
  Machine changed(InetSocketAddress to, Set<ProcessRole> newRoles, long newVersion) {
    var recorded = holdsKeys() ? raftAddress.or(() -> Optional.of(indexAddress())) : raftAddress;
    return new Machine(
        name,
        az,
        to.getHostString(),
        to.getPort(),
        key,
        isRemoved,
        newRoles,
        newVersion,
        recorded,
        isConverted,
        rack);
  }

  Machine inRack(Optional<String> newRack) {
    return new Machine(
        name, az, host, port, key, isRemoved, roles, version, raftAddress, isConverted, newRack);
  }

  /** Returns a disk with the place of this machine. */
  DiskLocation locate(DiskLocation disk) {
    return disk.onNode(name, az).inRack(rack.orElse(name));
  }

  public boolean has(ProcessRole role) {
    return roles.contains(role);
  }

  /**
   * Returns true for a <em>key holder</em>. A machine that only stores is none: it has neither the
   * root key nor the authority's key, and other members believe only what it says about its own
   * address and disks.
   */
  public boolean holdsKeys() {
    return has(ProcessRole.GATEWAY) || has(ProcessRole.INDEX);
  }

  /** Returns the address by which operators name the machine. Its disks are served there. */
  public InetSocketAddress address() {
    return InetSocketAddress.createUnresolved(host, port);
  }

  public InetSocketAddress joinAddress() {
    return joinAddress(address());
  }

  /** Returns the address of the {@link ninebark.storagenode.trust.MemberPort} of a machine. */
  public static InetSocketAddress joinAddress(InetSocketAddress address) {
    return InetSocketAddress.createUnresolved(address.getHostString(), address.getPort() + 2);
  }

  /** Returns the {@code HOST:PORT} at which its replica listens now. */
  String indexAddress() {
    return host + ":" + (port + 1);
  }

  /** Returns its replica as the Raft logs name it. */
  public IndexPeer replica() {
    return IndexPeer.at(name, raftAddress.orElseGet(this::indexAddress), az);
  }

  StorageNodes.Address node() {
    return new StorageNodes.Address(name, address());
  }
}
