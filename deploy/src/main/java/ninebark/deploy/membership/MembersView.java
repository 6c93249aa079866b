package ninebark.deploy.membership;

import java.util.List;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.text.Table;
import ninebark.storagenode.trust.ProcessRole;

/** The members of a cluster, as {@code GET /nodes} returns them. A single server has none. */
public record MembersView(List<Machine> members) {
  String text() {
    if (members.isEmpty()) {
      return "This server belongs to no cluster. 'ninebark node invite' lets other machines join it.\n";
    }
    var table = new Table("machine", "AZ", "address", "roles");
    members.forEach(
        one ->
            table.row(
                one.name(),
                one.az(),
                HostPort.format(one.address()),
                ProcessRole.describe(one.roles())));
    return table.text();
  }
}
