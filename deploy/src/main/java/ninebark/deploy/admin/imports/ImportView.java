package ninebark.deploy.admin.imports;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.gateway.access.identities.IdentityImport.Refusal;

/**
 * The result of an import, without secrets.
 *
 * @param isApplied false if nothing was changed
 * @param existing identities that an earlier import has added
 * @param missing what has no counterpart in this store
 * @param warnings policies that equal an administrator
 * @param refused identities that cannot be added
 */
record ImportView(
    boolean isApplied,
    List<Line> added,
    List<Refusal> existing,
    List<Refusal> missing,
    List<Refusal> warnings,
    List<Refusal> refused) {
  record Line(String kind, String name, String details) {}

  static ImportView of(
      boolean isApplied,
      IdentityImport all,
      List<Refusal> missing,
      List<Refusal> warnings,
      IdentityImport.Result result) {
    var added = new ArrayList<Line>();
    all.policies().forEach(each -> added.add(new Line("policy", each.name(), "")));
    all.groups()
        .forEach(
            each -> added.add(new Line("group", each.name(), list("policies", each.policies()))));
    for (var user : all.users()) {
      var keys = user.keys().stream().filter(key -> !contains(result, "access key", key.id()));
      var details =
          new ArrayList<>(
              List.of(
                  list("access keys", keys.map(ImportView::label).toList()),
                  list("groups", user.groups()),
                  list("policies", user.policies())));
      details.removeIf(String::isEmpty);
      added.add(new Line("user", user.name(), String.join("; ", details)));
    }
    added.removeIf(line -> contains(result, line.kind(), line.name()));
    return new ImportView(isApplied, added, result.existing(), missing, warnings, result.refused());
  }

  /** Returns true if an identity is not added. */
  private static boolean contains(IdentityImport.Result result, String kind, String name) {
    return Stream.of(result.existing(), result.refused())
        .flatMap(List::stream)
        .anyMatch(each -> each.kind().equals(kind) && each.name().equals(name));
  }

  private static String label(IdentityImport.Key key) {
    var limits = new ArrayList<String>();
    if (!key.active()) {
      limits.add("disabled");
    }
    if (!key.limits().policy().isEmpty()) {
      limits.add("with a policy");
    }
    key.limits().expires().ifPresent(at -> limits.add("until " + at));
    return key.id() + (limits.isEmpty() ? "" : " (" + String.join(", ", limits) + ")");
  }

  private static String list(String label, List<String> names) {
    return names.isEmpty() ? "" : label + " " + String.join(", ", names);
  }

  String text() {
    var text = new StringBuilder();
    if (!added.isEmpty()) {
      var table = new Table(isApplied ? "added" : "can be added", "name", "details");
      added.forEach(line -> table.row(line.kind(), line.name(), line.details()));
      text.append(table.text());
    }
    add(text, "no counterpart", missing);
    add(text, "warning", warnings);
    add(text, "refused", refused);
    if (!isApplied) {
      return text.append("\nNothing was changed.\n").toString();
    }
    if (!existing.isEmpty()) {
      text.append("\nUnchanged, because they exist: " + existing.size() + ".\n");
    }
    return text.append(
            refused.isEmpty()
                ? "\nThe import is complete.\n"
                : "\n"
                    + "All others are imported. When the reasons above are gone, repeat the"
                    + " command.\n")
        .toString();
  }

  private static void add(StringBuilder text, String title, List<Refusal> refusals) {
    if (!refusals.isEmpty()) {
      var table = new Table(title, "name", "reason");
      refusals.forEach(each -> table.row(each.kind(), each.name(), each.reason()));
      text.append(text.isEmpty() ? "" : "\n").append(table.text());
    }
  }
}
