package ninebark.deploy.membership;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.deploy.setup.config.HostPort;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;

/**
 * The options of a server that concern a cluster. A member needs none of them again, apart from the
 * secret with which it admits others.
 *
 * @param token lets an empty machine join
 * @param secret lets machines join without a token
 * @param peers the machines that an empty one asks with the secret. The first of them founds the
 *     cluster if all are empty. A member looks there for members that have moved
 * @param address by which the other machines reach this machine; empty to find it
 * @param az empty to make the machine an AZ of its own
 * @param rack empty to keep the rack of a member, and otherwise to be a rack of its own
 * @param name empty to name the machine like its host
 * @param roles none for those of the invitation or of the member, and otherwise for all
 * @param rejoins true if a member gives up its copy of the list. With a token, it takes that of the
 *     token's gateway. With the secret, machines that only store form their cluster again around
 *     the first peer, because all key holders are lost
 */
public record JoinOptions(
    Optional<JoinToken> token,
    Optional<String> secret,
    List<InetSocketAddress> peers,
    Optional<InetSocketAddress> address,
    Optional<String> az,
    Optional<String> rack,
    Optional<String> name,
    Set<ProcessRole> roles,
    boolean rejoins) {
  public static final JoinOptions NONE =
      new JoinOptions(
          Optional.empty(),
          Optional.empty(),
          List.of(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Set.of(),
          false);

  public static final String TOKEN_VARIABLE = "NINEBARK_JOIN";
  public static final String SECRET_VARIABLE = "NINEBARK_CLUSTER_SECRET";
  public static final String PEERS_VARIABLE = "NINEBARK_PEERS";
  public static final String ADDRESS_VARIABLE = "NINEBARK_CLUSTER_ADDRESS";
  public static final String AZ_VARIABLE = "NINEBARK_AZ";
  public static final String RACK_VARIABLE = "NINEBARK_RACK";
  public static final String NAME_VARIABLE = "NINEBARK_NAME";
  public static final String ROLES_VARIABLE = "NINEBARK_ROLES";
  public static final String REJOIN_VARIABLE = "NINEBARK_REJOIN";

  /** A machine that poses as a peer receives a proof, with which it could test guesses. */
  private static final int MIN_SECRET_LENGTH = 32;

  /** An address for documentation (RFC 5737), whose route is the default route. */
  private static final String ANY_OTHER_NETWORK = "192.0.2.1";

  public JoinOptions {
    peers = List.copyOf(peers);
  }

  /** Reads the options from variables. */
  public static JoinOptions read(Map<String, String> variables)
      throws IOException, ConfigException {
    var secret = value(variables, SECRET_VARIABLE);
    var secretFile = value(variables, SECRET_VARIABLE + "_FILE");
    if (secretFile.isPresent()) {
      secret = Optional.of(Files.readString(Path.of(secretFile.get())).strip());
    }
    try {
      var options =
          new JoinOptions(
              value(variables, TOKEN_VARIABLE).map(JoinToken::parse),
              secret,
              value(variables, PEERS_VARIABLE).stream()
                  .flatMap(list -> Arrays.stream(Pattern.compile("[,\\s]+").split(list)))
                  .map(JoinOptions::parseAddress)
                  .distinct()
                  .toList(),
              value(variables, ADDRESS_VARIABLE).map(JoinOptions::parseAddress),
              value(variables, AZ_VARIABLE),
              value(variables, RACK_VARIABLE),
              value(variables, NAME_VARIABLE),
              value(variables, ROLES_VARIABLE).map(ProcessRole::parseAll).orElse(Set.of()),
              value(variables, REJOIN_VARIABLE).map(Boolean::parseBoolean).orElse(false));
      options.check();
      return options;
    } catch (IllegalArgumentException invalid) {
      throw new ConfigException("options of the cluster", List.of(Failures.describe(invalid)));
    }
  }

  private void check() {
    if (secret.filter(text -> text.length() < MIN_SECRET_LENGTH).isPresent()) {
      throw new IllegalArgumentException(
          "%s: expected %d characters or more, such as those of 'openssl rand -hex 32'"
              .formatted(SECRET_VARIABLE, MIN_SECRET_LENGTH));
    }
    if (secret.isPresent() && (peers.isEmpty() || address.isEmpty())) {
      throw new IllegalArgumentException(
          "found %s, which also needs %s and %s"
              .formatted(SECRET_VARIABLE, PEERS_VARIABLE, ADDRESS_VARIABLE));
    }
    if (rejoins && secret.isEmpty() && token.isEmpty()) {
      throw new IllegalArgumentException(
          "found --rejoin, which needs --join with a new token, or " + SECRET_VARIABLE);
    }
    var _ =
        Machine.of(name.orElse("any"), az.orElse("any"), parseAddress("any"), "", roles)
            .inRack(rack);
  }

  private static Optional<String> value(Map<String, String> variables, String name) {
    return Optional.ofNullable(variables.get(name)).map(String::strip).filter(v -> !v.isEmpty());
  }

  /**
   * Reads {@code HOST} or {@code HOST:PORT}.
   *
   * @throws IllegalArgumentException for any other text
   */
  public static InetSocketAddress parseAddress(String text) {
    var address =
        HostPort.parse(text)
            .orElseGet(() -> InetSocketAddress.createUnresolved(text, Machine.DEFAULT_PORT));
    return Machine.of("any", "any", address, "", ProcessRole.ALL).address();
  }

  /** Returns true if an empty machine with these options joins or founds a cluster. */
  public boolean joins() {
    return token.isPresent() || secret.isPresent();
  }

  /** Returns the options with the address and the AZ that a command names for this machine. */
  public JoinOptions with(Optional<InetSocketAddress> ownAddress, Optional<String> ownAz) {
    return new JoinOptions(
        token,
        secret,
        peers,
        ownAddress.or(() -> address),
        ownAz.or(() -> az),
        rack,
        name,
        roles,
        rejoins);
  }

  /** Returns the options with the rack of the configuration, unless they name one. */
  public JoinOptions withDefaultRack(Optional<String> configured) {
    return new JoinOptions(
        token, secret, peers, address, az, rack.or(() -> configured), name, roles, rejoins);
  }

  /**
   * Describes this machine. By default it is named like the host of its address, or else like
   * itself.
   */
  public Applicant applicant(MemberKeys keys, boolean protectsRootKey) throws IOException {
    var host = address.isPresent() ? address.get().getHostString() : findOwnHost();
    var label = (Pattern.matches("[0-9.]+", host) ? hostName() : host).split("\\.", -1)[0];
    var wished =
        Texts.withoutPrefix(
            "-",
            Pattern.compile("[^a-z0-9]+").matcher(label.toLowerCase(Locale.ROOT)).replaceAll("-"));
    return new Applicant(
        name.orElse(
            wished.isEmpty()
                ? "machine"
                : wished.substring(0, Math.min(wished.length(), Machine.MAX_WISHED_NAME))),
        az,
        host,
        address.map(InetSocketAddress::getPort).orElse(Machine.DEFAULT_PORT),
        protectsRootKey,
        roles,
        keys.publicKey(),
        Optional.empty());
  }

  public static String hostName() throws IOException {
    var file = Path.of("/proc/sys/kernel/hostname");
    return Files.isReadable(file) ? Files.readString(file).strip() : "";
  }

  /** Returns the address on the route to the inviter or a peer, or else on the default route. */
  String findOwnHost() throws IOException {
    var routed =
        MemberPort.ownAddressTowards(
            token
                .map(JoinToken::host)
                .or(() -> peers.stream().findFirst().map(InetSocketAddress::getHostString))
                .orElse(ANY_OTHER_NETWORK));
    if (routed.isPresent()) {
      return routed.get();
    }
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(own -> own instanceof Inet4Address && !own.isLoopbackAddress())
        .map(InetAddress::getHostAddress)
        .findFirst()
        .orElseThrow(() ->
            new IOException(
                "found no network address of this machine; name it with --own-address for 'node invite', or with --cluster-address for 'server'"));
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "JoinOptions[" + peers + "]";
  }
}
