package ninebark.deploy.membership;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.deploy.setup.config.HostPort;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a member's own entry on the list up to date when it starts.
 *
 * <p>The operator may name a new address. Otherwise a machine keeps its address as long as it has
 * it. If that IP address is gone, the machine takes the one from which it reaches another member.
 * It never just takes any address, because its usual network, such as a VPN, may only be late.
 *
 * <p>A clone of a running member is refused here. Behind NAT, a clone has the address of its
 * original and cannot reach it, so the other members look for the original too.
 */
record OwnEntry(
    MembershipFile file, JoinOptions options, ListExchange exchange, MemberServer server) {
  private static final Logger LOG = LoggerFactory.getLogger(OwnEntry.class);
  private static final int ATTEMPTS_PER_WARNING = 20;

  /** Returns true if a machine's address is an IP address that this machine does not have. */
  static boolean hasLostAddress(Machine self) {
    return Pattern.matches("[0-9.]+", self.host()) && !MemberPort.isOwnAddress(self.host());
  }

  /** Updates the entry, and opens the member's port at its address. */
  void update() throws IOException {
    var witnessesOfTwin = exchange.askAllAtStart();
    requireMember(file.get().self());
    var roles = roles(file.get().self());
    if (!witnessesOfTwin.isEmpty()) {
      LOG.warn("the members {} reach another process with this machine's key", witnessesOfTwin);
      throw runsTwice(file.get().self());
    }
    var address = options.address().isPresent() ? options.address().get() : findAddress();
    var self = file.get().self();
    if (!address.equals(self.address())
        && MemberClient.OVER_NETWORK.probe(self, file.get().keys())
            == MemberClient.Presence.RUNNING) {
      throw runsTwice(self);
    }
    // An address at which this machine cannot listen must not get onto the list.
    server.open(file, address);
    var rack = options.rack().or(self::rack);
    boolean hasMoved = !address.equals(self.address()) || !roles.equals(self.roles());
    if (hasMoved) {
      LOG.warn(
          "this machine is now at {} with the roles {}; it was at {}",
          HostPort.format(address),
          ProcessRole.describe(roles),
          HostPort.format(self.address()));
    }
    if (hasMoved || !rack.equals(self.rack())) {
      var changed = self.changed(address, roles, self.version() + 1).inRack(rack);
      file.learn(new Machines(List.of(changed)));
    }
  }

  static void requireMember(Machine self) throws NotAdmittedException {
    if (self.isRemoved()) {
      throw new NotAdmittedException(
          "this machine, %s, was removed from its cluster. To use it again, erase its folders and join with a new token. But if 'ninebark node list' still shows it, another member has misled it; then start it once with --rejoin and a new token"
              .formatted(self.name()));
    }
  }

  private static NotAdmittedException runsTwice(Machine self) {
    return new NotAdmittedException(
        "the member %s runs at %s, so one of these two machines is a clone. Find out which is the original, and never start the other again"
            .formatted(self.name(), HostPort.format(self.address())));
  }

  /**
   * To admit a machine takes a gateway and the index, so a cluster that has lost all machines with
   * either role must get it back in another way. A member that has all keys anyway may therefore
   * gain both roles. It may also give up its gateway, which holds no data.
   */
  private Set<ProcessRole> roles(Machine self) throws IOException {
    if (options.az().filter(az -> !az.equals(self.az())).isPresent()) {
      throw new NotAdmittedException(
          "this machine is the member %s in %s; its AZ cannot change"
              .formatted(self.name(), self.az()));
    }
    var wished = options.roles().isEmpty() ? self.roles() : options.roles();
    boolean isAllowed =
        self.holdsKeys()
            && wished.contains(ProcessRole.INDEX)
            && self.has(ProcessRole.STORAGE) == wished.contains(ProcessRole.STORAGE);
    if (!wished.equals(self.roles()) && !isAllowed) {
      throw new NotAdmittedException(
          "this machine is the member %s with the roles %s, but was started with %s. A gateway can gain the role index, and an index replica can gain or give up the role gateway; for any other change, remove the machine and invite it again"
              .formatted(
                  self.name(), ProcessRole.describe(self.roles()), ProcessRole.describe(wished)));
    }
    return wished;
  }

  private InetSocketAddress findAddress() throws IOException {
    var listening = Optional.<InetSocketAddress>empty();
    for (int attempt = 0; hasLostAddress(file.get().self()); attempt++) {
      var self = file.get().self();
      requireMember(self);
      var found =
          exchange.findAny().stream()
              .flatMap(peer -> MemberPort.ownAddressTowards(peer.getHostString()).stream())
              .findFirst();
      if (found.isPresent()) {
        return InetSocketAddress.createUnresolved(found.get(), self.port());
      }
      listening = listenProvisionally(listening, self.port());
      if (attempt % ATTEMPTS_PER_WARNING == 0) {
        LOG.warn(
            "this machine no longer has its address {}, and waits for another member. If all machines have moved, each needs --peers and the new address of one of them. --cluster-address names this machine's new address",
            self.host());
      }
      Joining.pause();
    }
    return file.get().self().address();
  }

  /** Lets the other members find this machine, in case it is the peer that they were given. */
  private Optional<InetSocketAddress> listenProvisionally(
      Optional<InetSocketAddress> before, int port) {
    try {
      var address = InetSocketAddress.createUnresolved(options.findOwnHost(), port);
      if (!before.equals(Optional.of(address))) {
        server.open(file, address);
      }
      return Optional.of(address);
    } catch (IOException noNetwork) {
      LOG.debug("this machine has no usable address yet", noNetwork);
      return Optional.empty();
    }
  }
}
