package ninebark.deploy.admin.node;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import ninebark.storagenode.trust.ProcessRole;

/**
 * A token for a new machine, as {@code POST /nodes/invite} returns it.
 *
 * @param machine the name of the machine that honours the token, followed by its AZ and address
 * @param roles those of the new machine
 */
public record InvitationView(
    String token,
    Instant expiry,
    String machine,
    String az,
    String host,
    int port,
    Set<ProcessRole> roles) {
  String text() {
    boolean stores = roles.contains(ProcessRole.STORAGE);
    return """
    On the new machine, run this command with %s:

      ninebark server --join %s %s

    %s
    The token admits one machine until %s. Keep it secret: that machine receives %s.
    This machine is %s in the AZ %s. The others must reach it at %s, ports %d to %d.
    """
        .formatted(
            stores ? "the folders of its empty drives" : "an empty data folder",
            token,
            stores ? "DRIVE..." : "--data DIR --roles " + ProcessRole.describe(roles),
            roles.contains(ProcessRole.GATEWAY)
                ? "Add --listen or --config as on this machine, because otherwise it serves S3 only on localhost."
                : "Add --az NAME if it may fail together with other machines, because otherwise it is an AZ of its own.",
            expiry.truncatedTo(ChronoUnit.SECONDS),
            roles.equals(Set.of(ProcessRole.STORAGE))
                ? "encrypted shards, but no keys"
                : "all keys",
            machine,
            az,
            host,
            port,
            port + 2);
  }
}
