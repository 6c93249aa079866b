package ninebark.deploy.membership;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.trust.ProcessRole;

/**
 * A machine that is no member yet, as it describes itself. Its request to join has this as JSON.
 *
 * @param name the name that it wishes; it gets a number if that name was used before
 * @param az empty for that of the machine that it replaces, or else an AZ of its own
 * @param protectsRootKey true if it would not write the root key to a file as plain text
 * @param roles those that it was started with; none leaves the choice to the invitation
 * @param publicKey for the certificate of a machine that only stores
 * @param converted present if it belongs to this cluster already, but not under its present
 *     authority
 * @param drives one for each disk that it will create
 */
public record Applicant(
    String name,
    Optional<String> az,
    String host,
    int port,
    boolean protectsRootKey,
    @Since(3) Set<ProcessRole> roles,
    @Since(3) String publicKey,
    @Since(3) Optional<Converted> converted,
    @Since(3) List<Drive> drives) {

  /** Creates an applicant that brings no new drives. */
  public Applicant(
      String name,
      Optional<String> az,
      String host,
      int port,
      boolean protectsRootKey,
      Set<ProcessRole> roles,
      String publicKey,
      Optional<Converted> converted) {
    this(name, az, host, port, protectsRootKey, roles, publicKey, converted, List.of());
  }

  /** Describes a member that asks again. It writes no root key, because it needs none. */
  static Applicant of(Membership member, InetSocketAddress address, Optional<Converted> converted) {
    var self = member.self();
    return new Applicant(
        self.name(),
        Optional.of(self.az()),
        address.getHostString(),
        address.getPort(),
        true,
        self.roles(),
        member.keys().publicKey(),
        converted);
  }

  Applicant withDrives(List<Drive> own) {
    return new Applicant(name, az, host, port, protectsRootKey, roles, publicKey, converted, own);
  }

  /**
   * @param raftAddress the address that its index replica had, if it was one of a Raft group
   */
  public record Converted(UUID cluster, Optional<String> raftAddress) {}

  Applicant withRoles(Set<ProcessRole> granted) {
    return new Applicant(
        name, az, host, port, protectsRootKey, granted, publicKey, converted, drives);
  }

  public InetSocketAddress address() {
    return InetSocketAddress.createUnresolved(host, port);
  }

  /**
   * Returns a remark if this machine names no AZ, although all others that store do. Its AZ cannot
   * change later, and as an AZ of its own it would get a shard of far too many stripes.
   */
  Optional<String> forgottenAz(Machines known) {
    var azs = known.groupingAzs();
    return Optional.of(
            "without --az this machine is an AZ of its own, whereas the others are grouped into "
                + String.join(", ", azs))
        .filter(_ -> az.isEmpty() && roles.contains(ProcessRole.STORAGE) && !azs.isEmpty());
  }

  /**
   * Returns the member that this machine becomes.
   *
   * @throws IllegalArgumentException if a name or the address is invalid
   */
  public Machine admitted(Machines known, String key, Optional<Machine> replaced) {
    var unused = known.unusedName(name);
    if (converted.isPresent() && !unused.equals(name)) {
      throw new IllegalArgumentException(
          "another process was already converted under the name " + name);
    }
    return new Machine(
        unused,
        az.or(() -> replaced.map(Machine::az)).orElse(unused),
        host,
        port,
        key,
        false,
        roles,
        0,
        raftAddress(known, key),
        converted.isPresent());
  }

  /** If the Raft logs use this address for a machine that has moved, any other name must serve. */
  private Optional<String> raftAddress(Machines known, String key) {
    if (converted.isPresent()) {
      return converted.get().raftAddress();
    }
    return known.movedReplicas().containsKey(host + ":" + (port + 1))
        ? Optional.of(uniqueRaftAddress(key))
        : Optional.empty();
  }

  String uniqueRaftAddress(String key) {
    return "member-%.16s.invalid:%d".formatted(key, port + 1);
  }
}
