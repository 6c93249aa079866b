package ninebark.gateway.http.error;

import java.util.List;
import ninebark.gateway.http.message.S3Name;

/**
 * S3's errors with their code, status and message. Every error has a message; the AWS CLI fails on
 * one without.
 *
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html">Error
 *     responses</a>
 */
public enum S3Error {
  TEMPORARY_REDIRECT(307, "Please re-send this request to the specified temporary endpoint."),
  PERMANENT_REDIRECT(
      301,
      "The bucket you are attempting to access must be addressed using the specified endpoint."),
  NOT_MODIFIED(304, "Not modified."),
  ACCESS_CONTROL_LIST_NOT_SUPPORTED(400, "The bucket does not allow ACLs"),
  ANNOTATION_LIMIT_EXCEEDED(
      400, "The request would exceed the maximum number of annotations allowed per object."),
  ANNOTATION_NAME_TOO_LONG(400, "The annotation name exceeds 512 bytes."),
  AUTHORIZATION_HEADER_MALFORMED(400, "The authorization header you provided is invalid."),
  AUTHORIZATION_QUERY_PARAMETERS_ERROR(400, "Error parsing the X-Amz-Credential parameter."),
  BAD_DIGEST(
      400,
      "The Content-MD5 or checksum value that you specified did not match what the server"
          + " received."),
  BAD_REQUEST(400, "The request could not be understood: it is not well-formed HTTP."),
  ENTITY_TOO_LARGE(400, "Your proposed upload exceeds the maximum allowed object size."),
  ENTITY_TOO_SMALL(400, "Your proposed upload is smaller than the minimum allowed object size."),
  EXPIRED_TOKEN(400, "The provided token has expired."),
  IDEMPOTENCY_PARAMETER_MISMATCH(400, "The client token was used before, with other parameters."),
  ILLEGAL_LOCATION_CONSTRAINT_EXCEPTION(
      400,
      "The specified location constraint is incompatible with the region this request was sent"
          + " to."),
  INCOMPLETE_BODY(
      400, "You did not provide the number of bytes specified by the Content-Length HTTP header."),
  INVALID_ANNOTATION_NAME(400, "The annotation name you provided is invalid."),
  INVALID_ARGUMENT(400, "Invalid argument."),
  INVALID_BUCKET_ACL_WITH_BLOCK_PUBLIC_ACCESS_ERROR(
      400, "Bucket cannot have public ACLs set with BlockPublicAccess enabled"),
  INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP(
      400, "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting"),
  INVALID_BUCKET_NAME(400, "The specified bucket is not valid."),
  INVALID_DIGEST(400, "The Content-MD5 or checksum value that you specified is not valid."),
  INVALID_LOCATION_CONSTRAINT(400, "The specified location constraint is not valid."),
  INVALID_PART(
      400,
      "One or more of the specified parts could not be found. The part may not have been uploaded,"
          + " or the specified entity tag may not match the part's entity tag."),
  INVALID_PART_ORDER(
      400, "The list of parts was not in ascending order. Parts must be ordered by part number."),
  INVALID_PREFIX(400, "The annotation prefix you provided is invalid."),
  INVALID_REDIRECT_LOCATION(
      400, "The website redirect location must have a prefix of 'http://' or 'https://' or '/'."),
  INCORRECT_NUMBER_OF_FILES_IN_POST_REQUEST(
      400, "POST requires exactly one file upload per request."),
  INVALID_POLICY_DOCUMENT(
      400,
      "The content of the form does not meet the conditions specified in the policy document."),
  INVALID_REQUEST(400, "Invalid request."),
  INVALID_STORAGE_CLASS(400, "The storage class you specified is not valid."),
  ILLEGAL_VERSIONING_CONFIGURATION(
      400,
      "IllegalVersioningConfigurationException",
      "The versioning configuration specified in the request is invalid."),
  INVALID_RETENTION_PERIOD(400, "The retention period specified is not valid."),
  INVALID_TAG(400, "The tag you have provided is invalid"),
  INVALID_TARGET_BUCKET_FOR_LOGGING(
      400,
      "The target bucket for logging does not exist, is not owned by you, or does not allow the"
          + " delivery of logs."),
  INVALID_TOKEN(400, "The provided token is malformed or otherwise invalid."),
  INVALID_URI(400, "InvalidURI", "Couldn't parse the specified URI."),
  KEY_TOO_LONG(400, "KeyTooLongError", "Your key is too long."),
  KMS_DISABLED(
      400, "KMS.DisabledException", "The request was rejected because the KMS key is not enabled."),
  KMS_INVALID_STATE(
      400,
      "KMS.KMSInvalidStateException",
      "The request was rejected because the KMS key is pending deletion."),
  KMS_NOT_FOUND(400, "KMS.NotFoundException", "The specified KMS key does not exist."),
  MALFORMED_ACL_ERROR(
      400,
      "MalformedACLError",
      "The XML you provided was not well-formed or did not validate against our published schema"),
  MALFORMED_POLICY(400, "The policy is not valid."),
  MALFORMED_POST_REQUEST(
      400,
      "MalformedPOSTRequest",
      "The body of your POST request is not well-formed multipart/form-data."),
  MALFORMED_TRAILER_ERROR(
      400,
      "The request contained trailing data that was not well-formed or did not conform to our"
          + " published schema."),
  MALFORMED_XML(
      400,
      "MalformedXML",
      "The XML you provided was not well-formed or did not validate against our published schema."),
  MAX_POST_PRE_DATA_LENGTH_EXCEEDED(
      400, "Your POST request fields preceding the upload file were too large."),
  MAX_MESSAGE_LENGTH_EXCEEDED(400, "Your request was too big."),
  METADATA_TOO_LARGE(400, "Your metadata headers exceed the maximum allowed metadata size."),
  MISSING_SECURITY_HEADER(400, "Your request is missing a required header."),
  REQUEST_HEADER_SECTION_TOO_LARGE(
      400, "Your request header and query parameters exceed the maximum allowed size."),
  REQUEST_TIMEOUT(
      400,
      "Your socket connection to the server was not read from or written to within the timeout"
          + " period. Idle connections will be closed."),
  TOO_MANY_BUCKETS(400, "You have attempted to create more buckets than allowed."),
  TOO_MANY_CONFIGURATIONS(
      400,
      "You are attempting to create a new configuration but have already reached the"
          + " 1,000-configuration limit."),
  UNEXPECTED_CONTENT(400, "This request does not support content."),
  UNRESOLVABLE_GRANT_BY_EMAIL_ADDRESS(
      400, "The email address you provided does not match any account on record."),
  USER_KEY_MUST_BE_SPECIFIED(
      400,
      "The bucket POST must contain the specified field name. If it is specified, check the order"
          + " of the fields."),
  CONTENT_SHA256_MISMATCH(
      400,
      "XAmzContentSHA256Mismatch",
      "The provided 'x-amz-content-sha256' header does not match what was computed."),
  ACCESS_DENIED(403, "Access Denied"),
  INVALID_OBJECT_STATE(403, "The operation is not valid for the object's storage class"),
  ACCESS_FORBIDDEN(403, "CORSResponse: This CORS request is not allowed."),
  INVALID_ACCESS_KEY_ID(403, "The AWS Access Key Id you provided does not exist in our records."),
  QUOTA_EXCEEDED(403, "The write would exceed a quota."),
  REQUEST_TIME_TOO_SKEWED(
      403, "The difference between the request time and the current time is too large."),
  SIGNATURE_DOES_NOT_MATCH(
      403,
      "The request signature we calculated does not match the signature you provided. Check your"
          + " key and signing method."),
  NO_SUCH_ANNOTATION(404, "The specified annotation does not exist on this object."),
  NO_SUCH_BUCKET(404, "The specified bucket does not exist"),
  NO_SUCH_BUCKET_POLICY(404, "The bucket policy does not exist"),
  NO_SUCH_CONFIGURATION(404, "The specified configuration does not exist."),
  NO_SUCH_KEY(404, "The specified key does not exist."),
  NO_SUCH_LIFECYCLE_CONFIGURATION(404, "The lifecycle configuration does not exist"),
  NO_SUCH_PUBLIC_ACCESS_BLOCK_CONFIGURATION(
      404, "The public access block configuration was not found"),
  NO_SUCH_TAG_SET(404, "The TagSet does not exist"),
  NO_SUCH_UPLOAD(
      404,
      "The specified multipart upload does not exist. The upload ID may be invalid, or the upload"
          + " may have been aborted or completed."),
  NO_SUCH_OBJECT_LOCK_CONFIGURATION(
      404, "The specified object does not have a ObjectLock configuration"),
  OBJECT_LOCK_CONFIGURATION_NOT_FOUND(
      404,
      "ObjectLockConfigurationNotFoundError",
      "Object Lock configuration does not exist for this bucket"),
  NO_SUCH_VERSION(404, "The specified version does not exist."),
  OWNERSHIP_CONTROLS_NOT_FOUND(
      404, "OwnershipControlsNotFoundError", "The bucket ownership controls were not found"),
  REPLICATION_CONFIGURATION_NOT_FOUND(
      404, "ReplicationConfigurationNotFoundError", "The replication configuration was not found"),
  NO_SUCH_CORS_CONFIGURATION(
      404, "NoSuchCORSConfiguration", "The CORS configuration does not exist"),
  NO_SUCH_WEBSITE_CONFIGURATION(404, "The specified bucket does not have a website configuration"),
  METHOD_NOT_ALLOWED(405, "The specified method is not allowed against this resource."),
  INVALID_BUCKET_STATE(409, "The request is not valid for the current state of the bucket."),
  BUCKET_ALREADY_EXISTS(
      409,
      "The requested bucket name is not available. The bucket namespace is shared by all users of"
          + " the system. Please select a different name and try again."),
  BUCKET_ALREADY_OWNED_BY_YOU(
      409, "Your previous request to create the named bucket succeeded and you already own it."),
  RESTORE_ALREADY_IN_PROGRESS(409, "Object restore is already in progress"),
  BUCKET_NOT_EMPTY(409, "The bucket you tried to delete is not empty"),
  CONDITIONAL_REQUEST_CONFLICT(
      409, "A conflicting operation occurred during the upload. Please try again."),
  OPERATION_ABORTED(
      409,
      "A conflicting conditional operation is currently in progress against this resource. Please"
          + " try again."),
  MISSING_CONTENT_LENGTH(411, "You must provide the Content-Length HTTP header."),
  PRECONDITION_FAILED(412, "At least one of the pre-conditions you specified did not hold"),
  UNSUPPORTED_MEDIA_TYPE(415, "The annotation payload is not valid UTF-8 encoded text."),
  INVALID_PART_NUMBER(416, "The requested partnumber is not satisfiable"),
  INVALID_RANGE(416, "The requested range is not satisfiable"),
  INTERNAL_ERROR(500, "We encountered an internal error. Please try again."),
  NOT_IMPLEMENTED(
      501,
      "A header or query parameter you provided implies functionality that is not implemented"),
  SERVICE_UNAVAILABLE(503, "The service cannot take this request now. Please try again."),
  /**
   * The same error for clients, if they can bring it about on a healthy store, for example by a
   * very slow upload or by changing an object while it is copied.
   */
  UNFINISHED(503, "ServiceUnavailable", "The request could not be finished. Please try again."),
  SLOW_DOWN(503, "Please reduce your request rate."),
  INSUFFICIENT_STORAGE(
      507, "The store has no space left for this write. Reads and deletes still work.");

  private final int status;
  private final String code;
  private final String message;

  S3Error(int status, String message) {
    this.status = status;
    this.code = S3Name.of(this);
    this.message = message;
  }

  /** An error whose code differs from its name. */
  S3Error(int status, String code, String message) {
    this.status = status;
    this.code = code;
    this.message = message;
  }

  public int status() {
    return status;
  }

  /** Returns the error code that clients evaluate. */
  public String code() {
    return code;
  }

  /** Returns true if this error shows a fault of the store, which no client can have caused. */
  public boolean isFaultOfStore() {
    return this == INTERNAL_ERROR || this == SERVICE_UNAVAILABLE || this == INSUFFICIENT_STORAGE;
  }

  /** Returns this error with S3's own message. */
  public S3Exception exception() {
    return new S3Exception(this, message, List.of(), List.of());
  }

  /** Returns this error with a message that says what was found and what was expected. */
  public S3Exception because(String message) {
    return new S3Exception(this, message, List.of(), List.of());
  }

  /** Returns this error with S3's own message and an element in the error document. */
  public S3Exception with(String element, Object value) {
    return exception().with(element, value);
  }

  public static S3Exception invalidArgument(String message, String name, String value) {
    return INVALID_ARGUMENT
        .because(message)
        .with("ArgumentName", name)
        .with("ArgumentValue", value);
  }

  /** Returns an error for a header that requests an unsupported feature. */
  public static S3Exception headerNotImplemented(String header) {
    return NOT_IMPLEMENTED
        .because("A header you provided implies functionality that is not implemented: " + header)
        .with("Header", header);
  }

  /** Returns an error for a query parameter that requests an unsupported feature. */
  public static S3Exception queryNotImplemented(String parameter) {
    return NOT_IMPLEMENTED
        .because(
            "A query parameter you provided implies functionality that is not implemented: "
                + parameter)
        .with("Query", parameter);
  }

  public static S3Exception preconditionFailed(String condition) {
    return PRECONDITION_FAILED.with("Condition", condition);
  }
}
