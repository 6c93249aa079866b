package ninebark.deploy.fuzz;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.growth.OperationRequests;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.services.iam.IamApi;
import ninebark.gateway.services.iam.OrganizationsApi;
import ninebark.gateway.services.kms.KmsApi;
import ninebark.gateway.services.minio.MinioApi;

/**
 * A request for each operation of every API. The operations come from the store's own tables, so a
 * new one is found without a change here. One without an example gets a request without values.
 */
final class AllOperations {
  static final String ADMIN = "service: admin";

  private AllOperations() {}

  static List<RequestText> of(TestStore store) throws ReflectiveOperationException {
    var all = new ArrayList<>(RequestText.load("slow.txt"));
    all.addAll(RequestText.load("requests.txt"));
    var examples = all.stream().map(each -> each.text() + "\n").collect(Collectors.joining());
    var added = new ArrayList<String>();
    for (var operation : S3Operation.values()) {
      var request = OperationRequests.of(operation).replaceAll("\\{(new|empty)-bucket}", "{name}");
      if (!examples.contains(request.lines().findFirst().orElseThrow() + "\n")) {
        added.add(request);
      }
    }
    var iam = new IamApi(null, null, Optional.empty(), List.of(), true);
    for (var service : new TreeMap<>(table(IamApi.class, iam, "services")).entrySet()) {
      for (var action : names(service.getValue().getClass(), service.getValue(), "actions")) {
        if (!examples.contains("Action=" + action + "&")) {
          added.add(
              "POST /\nservice: %s\ncontent-type: application/x-www-form-urlencoded\n> Action=%s"
                  .formatted(service.getKey(), action));
        }
      }
    }
    Stream.concat(
            names(KmsApi.class, null, "ACTIONS").stream()
                .map("kms\nx-amz-target: TrentService."::concat),
            names(OrganizationsApi.class, null, "ACTIONS").stream()
                .map("organizations\nx-amz-target: AWSOrganizationsV20161128."::concat))
        .filter(target -> !examples.contains(target + "\n"))
        .forEach(target -> added.add("POST /\nservice: " + target + "\n> {}"));
    for (var route :
        names(MinioApi.class, new MinioApi(null, null, null, null, null, null), "endpoints")) {
      var line = route.replace(" ", " " + MinioApi.ADMIN + "v3/");
      if (!examples.contains(line)) {
        added.add(line + (line.matches("(GET|DELETE).*") ? "" : "\nencrypted: true\n> {}"));
      }
    }
    new TreeMap<>(store.parts().endpoints())
        .forEach((path, endpoint) ->
            added.add(
                endpoint.isPost()
                    ? "POST " + path + "\n" + ADMIN + "\n> {}"
                    : "GET " + path + "\n" + ADMIN));
    added.forEach(text -> all.add(new RequestText(text)));
    return all;
  }

  private static Set<String> names(Class<?> type, Object owner, String field)
      throws ReflectiveOperationException {
    return new TreeSet<>(table(type, owner, field).keySet());
  }

  @SuppressWarnings("unchecked")
  private static Map<String, Object> table(Class<?> type, Object owner, String name)
      throws ReflectiveOperationException {
    var field = type.getDeclaredField(name);
    field.setAccessible(true);
    return (Map<String, Object>) field.get(owner);
  }
}
