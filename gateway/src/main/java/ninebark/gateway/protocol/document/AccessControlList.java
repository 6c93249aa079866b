package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.oneOf;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;
import static ninebark.gateway.http.xml.XmlShape.someText;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.Predicate;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.metadata.AccountId;
import ninebark.metadata.Grant;
import ninebark.metadata.Grant.Permission;
import ninebark.storagenode.text.Texts;

/**
 * The access control list of a bucket or an object. Immutable.
 *
 * @param grants empty if only the owner has access
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html">ACL
 *     overview</a>
 */
public record AccessControlList(AccountId owner, List<Grant> grants) {
  public static final DocumentKind<AccessControlList> KIND =
      DocumentKind.xml("acl", AccessControlList::parse);

  /** The header of a canned ACL. */
  public static final String CANNED = "x-amz-acl";

  /** The group of all requests, with or without credentials. */
  public static final String ALL_USERS = "http://acs.amazonaws.com/groups/global/AllUsers";

  /** The group of all requests with credentials, of any account. */
  public static final String AUTHENTICATED_USERS =
      "http://acs.amazonaws.com/groups/global/AuthenticatedUsers";

  /** The group of the service that stores the access logs of buckets. */
  public static final String LOG_DELIVERY = "http://acs.amazonaws.com/groups/s3/LogDelivery";

  private static final Set<String> GROUPS = Set.of(ALL_USERS, AUTHENTICATED_USERS, LOG_DELIVERY);

  private static final String GRANT_PREFIX = "x-amz-grant-";
  private static final Map<String, Permission> GRANT_HEADERS =
      Map.of(
          GRANT_PREFIX + "full-control", Permission.FULL_CONTROL,
          GRANT_PREFIX + "read", Permission.READ,
          GRANT_PREFIX + "write", Permission.WRITE,
          GRANT_PREFIX + "read-acp", Permission.READ_ACP,
          GRANT_PREFIX + "write-acp", Permission.WRITE_ACP);

  /** A grantee in a header: {@code id="..."}. */
  private static final Pattern GRANTEE = Pattern.compile("\\s*(\\w+)\\s*=\\s*\"?([^\"]*?)\"?\\s*");

  public static final int MAX_GRANTS = 100;
  private static final String ROOT = "AccessControlPolicy";

  private static final XmlShape SHAPE =
      elements(
          required(
              "Owner", elements(required("ID", someText()), optional("DisplayName", anyText()))),
          required(
              "AccessControlList",
              elements(
                  many(
                      "Grant",
                      0,
                      MAX_GRANTS,
                      elements(
                          required(
                              "Grantee",
                              elements(
                                  optional("Type", anyText()),
                                  optional("ID", someText()),
                                  optional("DisplayName", anyText()),
                                  optional("URI", someText()),
                                  optional("EmailAddress", someText()))),
                          required(
                              "Permission",
                              oneOf(
                                  Arrays.stream(Permission.values())
                                      .map(Permission::name)
                                      .toArray(String[]::new))))))));

  /** The kinds of resources with an ACL. */
  public enum Resource {
    BUCKET,
    OBJECT
  }

  public AccessControlList {
    grants =
        grants.equals(List.of(new Grant(owner.value(), Permission.FULL_CONTROL)))
            ? List.of()
            : List.copyOf(grants);
  }

  /** Returns the ACL that gives access to the owner only. */
  public static AccessControlList ownerOnly(AccountId owner) {
    return new AccessControlList(owner, List.of());
  }

  /** Returns true if the headers contain an ACL. */
  public static boolean isPresent(Headers headers) {
    return headers.has(CANNED) || hasGrants(headers);
  }

  private static boolean hasGrants(Headers headers) {
    for (int i = 0; i < headers.count(); i++) {
      if (headers.name(i).startsWith(GRANT_PREFIX)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the ACL in the headers of a request.
   *
   * @param owner the owner of the bucket or object
   * @throws S3Exception {@code InvalidArgument} and others if the headers are invalid
   */
  public static AccessControlList ofHeaders(
      Headers headers, Resource resource, AccountId owner, AccountId bucketOwner) {
    var canned = headers.first(CANNED);
    if (canned.isPresent() && hasGrants(headers)) {
      throw S3Error.INVALID_REQUEST.because(
          "Specifying both Canned ACLs and Header Grants is not allowed");
    }
    if (canned.isPresent()) {
      return canned(canned.get(), resource, owner, bucketOwner);
    }
    var grants = new ArrayList<Grant>();
    for (int i = 0; i < headers.count(); i++) {
      if (headers.name(i).startsWith(GRANT_PREFIX)) {
        var permission =
            Optional.ofNullable(GRANT_HEADERS.get(headers.name(i)))
                .orElseThrow(() -> S3Error.INVALID_ARGUMENT.exception());
        for (var grantee : headers.value(i).split(",", -1)) {
          grants.add(new Grant(grantee(headers.name(i), grantee), permission));
        }
      }
    }
    if (grants.size() > MAX_GRANTS) {
      throw S3Error.INVALID_REQUEST.because("An ACL has at most " + MAX_GRANTS + " grants.");
    }
    return new AccessControlList(owner, grants);
  }

  private static AccessControlList canned(
      String name, Resource resource, AccountId owner, AccountId bucketOwner) {
    var full = new Grant(owner.value(), Permission.FULL_CONTROL);
    boolean isForeign = !owner.equals(bucketOwner);
    return new AccessControlList(
        owner,
        switch (name) {
          case "private" -> List.of();
          case "public-read" -> List.of(full, new Grant(ALL_USERS, Permission.READ));
          case "public-read-write" ->
              List.of(
                  full,
                  new Grant(ALL_USERS, Permission.READ),
                  new Grant(ALL_USERS, Permission.WRITE));
          case "authenticated-read" ->
              List.of(full, new Grant(AUTHENTICATED_USERS, Permission.READ));
          case "bucket-owner-read" ->
              isForeign
                  ? List.of(full, new Grant(bucketOwner.value(), Permission.READ))
                  : List.of();
          case "bucket-owner-full-control" ->
              isForeign
                  ? List.of(full, new Grant(bucketOwner.value(), Permission.FULL_CONTROL))
                  : List.of();
          case "log-delivery-write" -> {
            if (resource == Resource.OBJECT) {
              throw invalidCannedAcl(name);
            }
            yield List.of(
                full,
                new Grant(LOG_DELIVERY, Permission.WRITE),
                new Grant(LOG_DELIVERY, Permission.READ_ACP));
          }
          case "aws-exec-read" ->
              throw S3Error.NOT_IMPLEMENTED.because(
                  "The canned ACL aws-exec-read is not implemented: it grants access to Amazon"
                      + " EC2.");
          default -> throw invalidCannedAcl(name);
        });
  }

  private static S3Exception invalidCannedAcl(String name) {
    return S3Error.invalidArgument("Invalid canned ACL.", CANNED, name);
  }

  private static String grantee(String header, String text) {
    var grantee = GRANTEE.matcher(text);
    if (grantee.matches()) {
      switch (grantee.group(1)) {
        case "id" -> {
          return grantee.group(2);
        }
        case "uri" -> {
          return group(grantee.group(2));
        }
        case "emailAddress" -> throw unknownEmailAddress();
        default -> {}
      }
    }
    throw S3Error.invalidArgument(
        "Argument format not recognized: expected id=\"...\" or uri=\"...\"", header, text);
  }

  private static String group(String uri) {
    if (!GROUPS.contains(uri)) {
      throw S3Error.invalidArgument("Invalid group uri", "Group URI", uri);
    }
    return uri;
  }

  private static S3Exception unknownEmailAddress() {
    return S3Error.UNRESOLVABLE_GRANT_BY_EMAIL_ADDRESS.exception();
  }

  /**
   * Parses an ACL.
   *
   * @throws S3Exception {@code MalformedACLError} and others if the document is invalid
   */
  public static AccessControlList parse(XmlElement root) {
    try {
      SHAPE.check(root.expect(ROOT));
    } catch (S3Exception malformed) {
      throw S3Error.MALFORMED_ACL_ERROR.because(malformed.message());
    }
    return new AccessControlList(
        new AccountId(root.all("Owner").getFirst().required("ID")),
        root.all("AccessControlList").getFirst().all("Grant").stream()
            .map(grant ->
                new Grant(
                    grantee(grant.all("Grantee").getFirst()),
                    Permission.valueOf(grant.required("Permission"))))
            .toList());
  }

  private static String grantee(XmlElement grantee) {
    if (grantee.child("EmailAddress").isPresent()) {
      throw unknownEmailAddress();
    }
    var id = grantee.optional("ID");
    var uri = grantee.optional("URI");
    if (id.isPresent() == uri.isPresent()) {
      throw S3Error.MALFORMED_ACL_ERROR.because("A Grantee needs either an ID or a URI.");
    }
    return id.orElseGet(() -> group(uri.orElseThrow()));
  }

  /**
   * Checks that all grantees exist.
   *
   * @param isAccount returns true for the canonical ids of existing accounts
   * @throws S3Exception {@code InvalidArgument}
   */
  public void validate(Predicate<String> isAccount) {
    for (var grant : grants) {
      if (!GROUPS.contains(grant.grantee())
          && !grant.grantee().equals(owner.value())
          && !isAccount.test(grant.grantee())) {
        throw S3Error.invalidArgument("Invalid id", "CanonicalUser/ID", grant.grantee());
      }
    }
  }

  /** Returns true if a grant is for all users, or for all with an account. */
  public boolean isPublic() {
    return grants.stream().anyMatch(AccessControlList::isPublic);
  }

  /** Returns true if the grantee is the group of all users, or of all with an account. */
  public static boolean isPublic(Grant grant) {
    return grant.grantee().equals(ALL_USERS) || grant.grantee().equals(AUTHENTICATED_USERS);
  }

  /** Returns the grants as headers of a request that writes an object. */
  public Headers headers() {
    var grantees = new LinkedHashMap<Permission, StringJoiner>();
    for (var grant : grants) {
      grantees
          .computeIfAbsent(grant.permission(), _ -> new StringJoiner(","))
          .add((GROUPS.contains(grant.grantee()) ? "uri=" : "id=") + grant.grantee());
    }
    var headers = Headers.builder();
    grantees.forEach((permission, all) ->
        headers.add(
            GRANT_PREFIX + Texts.lowerCase(permission.name()).replace('_', '-'), all.toString()));
    return headers.build();
  }

  /** Returns the document for clients. */
  public XmlWriter document(Function<AccountId, String> displayName) {
    var xml = XmlWriter.document(ROOT, 1024).open("Owner");
    account(xml, owner, displayName).close("Owner").open("AccessControlList");
    var all =
        grants.isEmpty() ? List.of(new Grant(owner.value(), Permission.FULL_CONTROL)) : grants;
    for (var grant : all) {
      xml.open("Grant");
      if (GROUPS.contains(grant.grantee())) {
        xml.open("Grantee", "Group").text("Type", "Group").text("URI", grant.grantee());
      } else {
        xml.open("Grantee", "CanonicalUser").text("Type", "CanonicalUser");
        account(xml, new AccountId(grant.grantee()), displayName);
      }
      xml.close("Grantee").text("Permission", grant.permission().name()).close("Grant");
    }
    return xml.close("AccessControlList").close(ROOT);
  }

  /** Returns the document for storing. */
  public String text() {
    return document(AccountId::value).string();
  }

  private static XmlWriter account(
      XmlWriter xml, AccountId id, Function<AccountId, String> displayName) {
    return xml.text("ID", id.value()).text("DisplayName", displayName.apply(id));
  }
}
