package ninebark.deploy.membership;

import java.util.List;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.text.Table;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.trust.ProcessRole;

/**
 * The members of a cluster, as {@code GET /nodes} returns them. A single server has none.
 *
 * @param copies the list as each other member has it; none if the index could not be read
 */
public record MembersView(List<Machine> members, @Since(4) List<Copy> copies) {
  public static final MembersView OF_SINGLE_SERVER = new MembersView(List.of(), List.of());

  public enum State {
    SAME,
    DIFFERENT,
    NO_ANSWER
  }

  /**
   * The result of comparing one member's copy of the list with the index.
   *
   * @param difference a sentence on it if the state is {@link State#DIFFERENT}, otherwise empty
   */
  public record Copy(String machine, State state, String difference) {}

  public String text() {
    if (members.isEmpty()) {
      return "This server belongs to no cluster. 'ninebark node invite' lets other machines join it.\n";
    }
    boolean hasRacks = members.stream().anyMatch(one -> one.rack().isPresent());
    var table =
        hasRacks
            ? new Table("machine", "AZ", "rack", "address", "roles")
            : new Table("machine", "AZ", "address", "roles");
    for (var one : members) {
      var address = HostPort.format(one.address());
      var roles = ProcessRole.describe(one.roles());
      if (hasRacks) {
        table.row(one.name(), one.az(), one.rack().orElse("-"), address, roles);
      } else {
        table.row(one.name(), one.az(), address, roles);
      }
    }
    return members.size() == 1 ? table.text() : table.text() + "\n" + comparison();
  }

  private String comparison() {
    if (copies.isEmpty()) {
      return "The lists of the other machines were not compared, because that needs the index.\n";
    }
    var problems =
        copies.stream()
            .map(copy ->
                switch (copy.state) {
                  case SAME -> "";
                  case DIFFERENT ->
                      "%s has another list: %s.\n".formatted(copy.machine, copy.difference);
                  case NO_ANSWER ->
                      "%s does not answer, so its list is unknown.\n".formatted(copy.machine);
                })
            .collect(Collectors.joining());
    if (problems.isEmpty()) {
      return "All machines confirm this list, so they trust no other machine.\n";
    }
    return copies.stream().noneMatch(copy -> copy.state == State.DIFFERENT)
        ? problems
        : problems
            + "A change takes a few seconds. If a difference stays, start that machine once with --rejoin --join TOKEN, and a token of 'ninebark node invite --roles ITS-ROLES'.\n";
  }
}
