package ninebark.gateway.access;

import java.util.Optional;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.metadata.Grant;
import ninebark.metadata.Grant.Permission;

/**
 * The actions that access control lists allow. Pure.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html#permissions">
 *     What permissions can I grant?</a>
 */
final class AclPermissions {
  private AclPermissions() {}

  /**
   * Returns the permission for an action that the owner of an existing object controls; empty for
   * all other actions, which the owner of the bucket controls.
   */
  static Optional<Permission> onObject(String action) {
    return Optional.ofNullable(
        switch (action) {
          case "s3:GetObject",
              "s3:GetObjectVersion",
              "s3:GetObjectAttributes",
              "s3:GetObjectVersionAttributes",
              "s3:GetObjectTorrent",
              "s3:GetObjectVersionTorrent" ->
              Permission.READ;
          case "s3:GetObjectAcl", "s3:GetObjectVersionAcl" -> Permission.READ_ACP;
          case "s3:PutObjectAcl", "s3:PutObjectVersionAcl" -> Permission.WRITE_ACP;
          default -> null;
        });
  }

  /**
   * Returns the permission in the bucket's ACL for an action. An action on an object is listed here
   * if the object need not exist: writing it, and finding out that it is missing.
   */
  private static Optional<Permission> onBucket(String action) {
    return Optional.ofNullable(
        switch (action) {
          case "s3:ListBucket",
              "s3:ListBucketVersions",
              "s3:ListBucketMultipartUploads",
              "s3:GetObject",
              "s3:GetObjectVersion" ->
              Permission.READ;
          case "s3:PutObject",
              "s3:PutObjectAcl",
              "s3:DeleteObject",
              "s3:AbortMultipartUpload",
              "s3:ListMultipartUploadParts" ->
              Permission.WRITE;
          case "s3:GetBucketAcl" -> Permission.READ_ACP;
          case "s3:PutBucketAcl" -> Permission.WRITE_ACP;
          default -> null;
        });
  }

  /** The ACL that decides about an action, and the permission that it must grant. */
  private record Required(String name, AccessControlList acl, Permission permission) {}

  /**
   * @param object the ACL of the object, if it exists
   */
  private static Optional<Required> required(
      Principal principal,
      String action,
      AccessControlList bucket,
      Optional<AccessControlList> object) {
    if (object.isPresent()) {
      var permission = onObject(action);
      if (permission.isPresent()) {
        return Optional.of(new Required("ACL of the object", object.get(), permission.get()));
      }
      if (!object.get().owner().equals(principal.account())) {
        // The permission to write does not include deleting the objects of others.
        return Optional.empty();
      }
    }
    return onBucket(action)
        .map(permission -> new Required("ACL of the bucket", bucket, permission));
  }

  /**
   * Returns the closest reference to the caller in a grant that allows the request. Grants to an
   * account leave the decision to the policies of its users.
   *
   * @param object the ACL of the object, if it exists
   */
  static Policy.Match match(
      Principal principal,
      String action,
      AccessControlList bucket,
      Optional<AccessControlList> object,
      boolean ignoresPublicGrants) {
    var closest = Policy.Match.NONE;
    var required = required(principal, action, bucket, object);
    if (required.isPresent()) {
      for (var grant : required.get().acl().grants()) {
        if (mismatch(grant, required.get().permission(), principal, ignoresPublicGrants)
            .isEmpty()) {
          var match = match(principal, grant);
          closest = match.compareTo(closest) > 0 ? match : closest;
        }
      }
    }
    return closest;
  }

  /** Returns the grants that {@link #match} considers; empty if no ACL can allow the action. */
  static Optional<Explanation.Considered> explain(
      Principal principal,
      String action,
      AccessControlList bucket,
      Optional<AccessControlList> object,
      boolean ignoresPublicGrants) {
    return required(principal, action, bucket, object)
        .map(required ->
            new Explanation.Considered(
                required.name(),
                "",
                required.acl().grants().stream()
                    .map(grant ->
                        new Policy.StatementResult(
                            grant.permission() + " for " + grant.grantee(),
                            false,
                            mismatch(grant, required.permission(), principal, ignoresPublicGrants)))
                    .toList()));
  }

  /** Returns the reason why a grant does not apply; empty if it does. */
  private static Optional<String> mismatch(
      Grant grant, Permission permission, Principal principal, boolean ignoresPublicGrants) {
    if (grant.permission() != permission && grant.permission() != Permission.FULL_CONTROL) {
      return Optional.of("Permission");
    }
    if (ignoresPublicGrants && AccessControlList.isPublic(grant)) {
      return Optional.of("IgnorePublicAcls");
    }
    return match(principal, grant) == Policy.Match.NONE ? Optional.of("Grantee") : Optional.empty();
  }

  private static Policy.Match match(Principal principal, Grant grant) {
    if (principal instanceof Principal.Service(var name, _, _)
        && name.equals(Policy.LOG_DELIVERY)
        && grant.grantee().equals(AccessControlList.LOG_DELIVERY)) {
      return Policy.Match.CALLER;
    }
    boolean isSigned = principal instanceof Principal.Authenticated;
    if (grant.grantee().equals(AccessControlList.ALL_USERS)
        || (isSigned && grant.grantee().equals(AccessControlList.AUTHENTICATED_USERS))) {
      return Policy.Match.ofEveryone(principal.caller());
    }
    return isSigned && grant.grantee().equals(principal.account().value())
        ? Policy.Match.ACCOUNT
        : Policy.Match.NONE;
  }
}
