package ninebark.deploy.admin.explain;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.access.identities.DirectoryLogin;

/**
 * Result of trying a login with a name and a password of the LDAP directory, as {@code POST
 * /explain/login?user=...} returns it.
 *
 * @param refusal the reason why the directory refuses it
 * @param groups the user's groups in the directory
 */
record DirectoryLoginView(String user, Optional<String> refusal, List<GroupView> groups) {
  /**
   * @param policies those of the group with this name here; empty if there is none
   */
  record GroupView(String name, Optional<List<String>> policies) {}

  static DirectoryLoginView of(String user, DirectoryLogin login) {
    return new DirectoryLoginView(
        user,
        login.refusal(),
        new TreeMap<>(login.groups())
            .entrySet().stream()
                .map(each -> new GroupView(each.getKey(), each.getValue()))
                .toList());
  }

  String text() {
    if (refusal.isPresent()) {
      return "the login is refused: %s%n".formatted(refusal.get());
    }
    if (groups.isEmpty()) {
      return "%s may not log in: the directory has no group with this user%n".formatted(user);
    }
    boolean mayLogIn = groups.stream().anyMatch(group -> group.policies.isPresent());
    var table = new Table("LDAP group", "policies in this store");
    for (var group : groups) {
      table.row(
          group.name,
          group
              .policies
              .map(names -> names.isEmpty() ? "none" : String.join(", ", names))
              .orElse("no group of this name"));
    }
    return "%s %s%n%n%s"
        .formatted(
            user,
            mayLogIn
                ? "may log in"
                : "may not log in: none of the groups has a group in this store",
            table.text());
  }
}
