package ninebark.gateway.access.policy;

import com.google.re2j.Pattern;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.storagenode.text.Texts;

/**
 * The names of all condition keys that this store supplies. A key without a value voids a
 * statement, so policies with other names are refused. {@code ConditionKeyTest} compares the names
 * with the keys of S3 requests.
 */
public final class ConditionKeyNames {
  /** Keys with several values, which only operators for sets can test. */
  private static final Set<String> WITH_SEVERAL_VALUES =
      Set.of("s3:RequestObjectTagKeys", "aws:TagKeys");

  private static final Set<String> BOOLEAN =
      Set.of(
          "aws:MultiFactorAuthPresent",
          "aws:PrincipalIsAWSService",
          "aws:SecureTransport",
          "aws:ViaAWSService",
          "s3:ObjectCreationOperation");

  /** Names that end with a slash or a colon continue with the key of a tag. */
  private static final Map<String, String> LABELS =
      Stream.of(
              """
              aws:CurrentTime aws:EpochTime aws:MultiFactorAuthAge aws:MultiFactorAuthPresent
              aws:PrincipalAccount aws:PrincipalArn aws:PrincipalIsAWSService aws:PrincipalOrgID
              aws:PrincipalServiceName aws:PrincipalTag/ aws:PrincipalType aws:Referer aws:RequestTag/ aws:RequestedRegion
              aws:ResourceAccount aws:ResourceOrgID aws:ResourceTag/ aws:SecureTransport
              aws:SourceAccount aws:SourceArn aws:SourceIp aws:TagKeys aws:TokenIssueTime aws:UserAgent aws:ViaAWSService
              aws:userid aws:username
              s3:BucketTag/ s3:ExistingObjectTag/ s3:ObjectCreationOperation s3:RequestObjectTag/
              s3:RequestObjectTagKeys s3:ResourceAccount s3:TlsVersion s3:VersionId s3:authType
              s3:delimiter s3:if-match s3:if-none-match s3:locationconstraint s3:max-keys
              s3:object-lock-legal-hold s3:object-lock-mode
              s3:object-lock-remaining-retention-days s3:object-lock-retain-until-date s3:prefix
              s3:signatureAge s3:signatureversion s3:x-amz-acl s3:x-amz-content-sha256
              s3:x-amz-copy-source s3:x-amz-grant-full-control s3:x-amz-grant-read
              s3:x-amz-grant-read-acp s3:x-amz-grant-write s3:x-amz-grant-write-acp
              s3:x-amz-metadata-directive s3:x-amz-object-ownership s3:x-amz-server-side-encryption
              s3:x-amz-server-side-encryption-aws-kms-key-id
              s3:x-amz-server-side-encryption-customer-algorithm s3:x-amz-storage-class
              s3:x-amz-website-redirect-location
              iam:PermissionsBoundary iam:PolicyARN iam:ResourceTag/
              kms:CallerAccount kms:EncryptionContext: kms:EncryptionContextKeys kms:KeyOrigin
              kms:KeySpec kms:KeyUsage kms:ResourceAliases kms:ViaService
              sts:ExternalId sts:RoleSessionName
              ldap:groups ldap:username
              """)
          .flatMap(names -> Arrays.stream(Pattern.compile("\\s+").split(names.strip())))
          .collect(Collectors.toUnmodifiableMap(ConditionKeyNames::lower, Function.identity()));

  /** {@code login.example.org/staff:sub}: a provider's URL without its scheme, and a claim. */
  private static final Pattern CLAIM = Pattern.compile("[a-z0-9-]+(?:[./]|:[0-9])\\S*:\\S+");

  private ConditionKeyNames() {}

  private static String lower(String name) {
    return Texts.lowerCase(name);
  }

  /** Returns the name of a key as users write it; empty if the store never supplies such a key. */
  public static Optional<String> find(String key) {
    var name = lower(key);
    var label = Optional.ofNullable(LABELS.get(name)).filter(found -> !isBeginning(found));
    return label
        .or(() -> ofTag(key, name))
        .or(() -> CLAIM.matcher(name).matches() ? Optional.of(key) : Optional.empty());
  }

  /** Returns the names of all keys. */
  public static Set<String> all() {
    return Set.copyOf(LABELS.values());
  }

  private static boolean isBeginning(String label) {
    return label.endsWith("/") || label.endsWith(":");
  }

  private static Optional<String> ofTag(String key, String name) {
    for (int end = name.indexOf(':') + 1; end < name.length() - 1; end++) {
      if (name.charAt(end) == '/' || name.charAt(end) == ':') {
        var tag = key.substring(end + 1);
        return Optional.ofNullable(LABELS.get(name.substring(0, end + 1)))
            .map(label -> label + tag);
      }
    }
    return Optional.empty();
  }

  /**
   * Refuses a key that the store never supplies.
   *
   * @throws S3Exception {@code MalformedPolicy}
   */
  static void require(String key) {
    if (find(key).isEmpty()) {
      throw S3Error.MALFORMED_POLICY
          .because("Policy has an invalid condition key")
          .with("Detail", key);
    }
  }

  static boolean hasSeveralValues(String key) {
    return find(key).map(WITH_SEVERAL_VALUES::contains).orElse(false);
  }

  /** Returns true if a key can have this value, as far as its type is known. */
  static boolean canHave(String key, String value) {
    var label = find(key).orElse(key);
    return BOOLEAN.contains(label)
        ? Set.of("true", "false").contains(value)
        : !label.equals("aws:SourceIp") || !value.contains("/");
  }
}
