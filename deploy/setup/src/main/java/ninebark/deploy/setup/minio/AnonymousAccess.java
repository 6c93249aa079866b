package ninebark.deploy.setup.minio;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The change that {@code mc anonymous set} makes to a bucket's policy. It replaces what everyone
 * may do with one prefix, and keeps other prefixes, denials, and the statements for users. Pure.
 *
 * @param access none, download, upload or public
 */
record AnonymousAccess(String access, String bucket, String prefix) {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final String LIST = "s3:ListBucket";
  private static final String LIST_UPLOADS = "s3:ListBucketMultipartUploads";
  private static final String PUT = "s3:PutObject";

  AnonymousAccess {
    if (!List.of("none", "download", "upload", "public").contains(access)) {
      throw new IllegalArgumentException(
          "found '" + access + "', expected none, download, upload or public");
    }
  }

  /** Returns the changed policy. An empty text stands for no policy. */
  String applyTo(String policy) {
    var root =
        JSON.readTree(policy) instanceof ObjectNode given
            ? given
            : JSON.createObjectNode().put("Version", "2012-10-17");
    var kept = new ArrayList<JsonNode>();
    var open = new ArrayList<JsonNode>();
    for (var statement : values(root.path("Statement"))) {
      if (!isForEveryone(statement)) {
        kept.add(statement);
      } else if (revoke(statement)) {
        open.add(statement);
      }
    }
    open.addAll(grants());
    if (open.stream().noneMatch(each -> has(each.path("Action"), PUT))) {
      open.removeIf(each -> !remove(each, "Action", LIST_UPLOADS::equals));
    }
    // 'none' for the whole bucket closes every prefix.
    if (!access.equals("none") || !prefix.isEmpty()) {
      kept.addAll(open);
    }
    root.putArray("Statement").addAll(kept.stream().distinct().toList());
    return kept.isEmpty() ? "" : root.toString();
  }

  private String bucketArn() {
    return "arn:aws:s3:::" + bucket;
  }

  private static boolean isForEveryone(JsonNode statement) {
    var principal = statement.path("Principal");
    return has(statement.path("Effect"), "Allow")
        && (has(principal, "*") || has(principal.path("AWS"), "*"));
  }

  /**
   * Removes the prefix from a statement, and returns true if the statement still grants anything.
   */
  private boolean revoke(JsonNode statement) {
    boolean listsWholeBucket = prefix.isEmpty() && !statement.has("Condition");
    return remove(statement, "Resource", (bucketArn() + "/" + prefix + "*")::equals)
        && remove(statement.at("/Condition/StringEquals"), "s3:prefix", prefix::equals)
        && remove(statement.at("/Condition/StringLike"), "s3:prefix", (prefix + "*")::equals)
        && remove(statement, "Action", action -> listsWholeBucket && action.equals(LIST));
  }

  private List<JsonNode> grants() {
    var grants = new ArrayList<JsonNode>();
    var objects = bucketArn() + "/" + prefix + "*";
    if (!access.equals("none")) {
      grants.add(grant(bucketArn(), "s3:GetBucketLocation"));
    }
    if (access.equals("download") || access.equals("public")) {
      var listing = grant(bucketArn(), LIST);
      if (!prefix.isEmpty()) {
        listing.putObject("Condition").putObject("StringEquals").putArray("s3:prefix").add(prefix);
      }
      grants.add(listing);
      grants.add(grant(objects, "s3:GetObject"));
    }
    if (access.equals("upload") || access.equals("public")) {
      grants.add(grant(bucketArn(), LIST_UPLOADS));
      grants.add(
          grant(
              objects,
              PUT,
              "s3:DeleteObject",
              "s3:AbortMultipartUpload",
              "s3:ListMultipartUploadParts"));
    }
    return grants;
  }

  private static ObjectNode grant(String resource, String... actions) {
    var statement = JSON.createObjectNode().put("Effect", "Allow");
    statement.putObject("Principal").putArray("AWS").add("*");
    List.of(actions).forEach(statement.putArray("Action")::add);
    statement.putArray("Resource").add(resource);
    return statement;
  }

  /** Removes values from an element, and returns false if they were its last values. */
  private static boolean remove(JsonNode parent, String name, Predicate<String> isRemoved) {
    if (!(parent instanceof ObjectNode object) || !parent.has(name)) {
      return true;
    }
    var rest =
        values(parent.get(name)).stream().filter(each -> !isRemoved.test(each.asString())).toList();
    object.putArray(name).addAll(rest);
    return !rest.isEmpty();
  }

  private static boolean has(JsonNode element, String text) {
    return values(element).stream()
        .anyMatch(each -> each.isString() && each.asString().equals(text));
  }

  /** Returns the values of an element, which is a list or a single value. */
  private static List<JsonNode> values(JsonNode element) {
    if (element.isMissingNode()) {
      return List.of();
    }
    return element.isArray() ? List.copyOf(element.values()) : List.of(element);
  }
}
