package ninebark.gateway.services.declare;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.protocol.document.CorsDocument;
import ninebark.gateway.protocol.document.LifecycleDocument;
import ninebark.gateway.protocol.document.MfaDelete;
import ninebark.gateway.protocol.document.ObjectOwnership;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.LockSettings;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Versioning;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies declared buckets. Each step is idempotent, so gateways may race, and the next start
 * completes an interrupted start.
 *
 * @param legacyDefaults true if new buckets allow ACLs and public access
 * @param minioDefaults true if new buckets are like those that MinIO's clients create
 * @param isAvailable returns true for the storage classes that lifecycle rules may name
 */
public record DeclaredBuckets(
    Index index,
    AccountId owner,
    String region,
    boolean legacyDefaults,
    boolean minioDefaults,
    Predicate<String> isAvailable) {
  private static final Logger LOG = LoggerFactory.getLogger(DeclaredBuckets.class);
  private static final DocumentName POLICY = Policy.KIND.name();
  private static final DocumentName BLOCK = PublicAccessBlock.KIND.name();

  /** Creates the missing buckets, and gives all their declared settings. */
  public void apply(DeclareConfig declared) throws IOException {
    for (var entry : declared.buckets().entrySet()) {
      var bucket = index.findBucket(entry.getKey());
      if (bucket.isEmpty()) {
        bucket = create(new BucketName(entry.getKey()), entry.getValue());
      }
      if (bucket.isPresent()) {
        configure(bucket.get(), entry.getValue());
      }
    }
  }

  /** Creates a bucket with the default settings. An existing bucket stays as it is. */
  public void createIfMissing(BucketName name) throws IOException {
    if (index.findBucket(name.value()).isEmpty()
        && create(name, DeclareConfig.BucketConfig.DEFAULT).isEmpty()) {
      throw refusal(name, "the account has too many buckets");
    }
  }

  /** Only warns at the limit of buckets, because a client must not be able to prevent a start. */
  private Optional<Bucket> create(BucketName name, DeclareConfig.BucketConfig declared)
      throws IOException {
    var documents = new HashMap<DocumentName, String>();
    if (!legacyDefaults) {
      documents.put(ObjectOwnership.KIND.name(), ObjectOwnership.BUCKET_OWNER_ENFORCED.text());
    }
    if (minioDefaults) {
      documents.put(DocumentName.OF_MINIO_CLIENT, "");
    } else if (!legacyDefaults) {
      documents.put(BLOCK, PublicAccessBlock.ALL.text());
    }
    return switch (index.submit(
        new Command.CreateBucket(
            name, owner, region, declared.objectLock(), Map.copyOf(documents)))) {
      case Reply.CreateBucket.Created(var bucket) -> {
        LOG.info("bucket {}: created as declared", name.value());
        yield Optional.of(bucket);
      }
      case Reply.CreateBucket.AlreadyExists(var bucket) -> Optional.of(bucket);
      case Reply.CreateBucket.TooManyBuckets(var limit) -> {
        LOG.warn(
            "declare.buckets.{}: not created, because the limit of {} buckets is reached",
            name.value(),
            limit);
        yield Optional.empty();
      }
    };
  }

  private void configure(Bucket bucket, DeclareConfig.BucketConfig declared) throws IOException {
    if (!bucket.owner().equals(owner)) {
      throw refusal(bucket.name(), "another account has this bucket, expected another name");
    }
    if ((declared.versioning() || declared.objectLock())
        && bucket.versioning() != Versioning.ENABLED) {
      change(bucket, "versioning", new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    }
    if (declared.objectLock() && bucket.lock().isEmpty()) {
      change(
          bucket,
          "Object Lock",
          new Command.SetLockSettings(bucket.id(), new LockSettings(Optional.empty())));
    }
    if (declared.cors().isPresent()) {
      set(bucket, CorsDocument.KIND.name(), "CORS", DeclaredDocuments.cors(declared.cors().get()));
    }
    if (declared.lifecycle().isPresent()) {
      setLifecycle(bucket, DeclaredDocuments.lifecycle(declared.lifecycle().get()));
    }
    var policy = index.query(new Query.ReadDocument(bucket.id(), POLICY));
    boolean isPublic = policy.equals(Optional.of(publicPolicy(bucket)));
    if (declared.publicRead() && !isPublic) {
      if (policy
          .isPresent()) { // A client that sets a policy must not be able to prevent the next start.
        LOG.warn(
            "declare.buckets.{}: public-read is not applied, because the bucket has a policy of its own",
            bucket.name());
        return;
      }
      change(bucket, "public access block", new Command.DeleteDocument(bucket.id(), BLOCK));
      change(bucket, "policy", new Command.PutDocument(bucket.id(), POLICY, publicPolicy(bucket)));
    } else if (!declared.publicRead() && isPublic) {
      if (!legacyDefaults && !minioDefaults) {
        change(
            bucket,
            "public access block",
            new Command.PutDocument(bucket.id(), BLOCK, PublicAccessBlock.ALL.text()));
      }
      change(bucket, "policy", new Command.DeleteDocument(bucket.id(), POLICY));
    }
  }

  /**
   * Only warns of rules that S3 would refuse now. A remote tier can only be added to a running
   * server, and a client that enables MFA delete must not be able to prevent the next start.
   */
  private void setLifecycle(Bucket bucket, Optional<String> text) throws IOException {
    var obstacle =
        text.flatMap(present ->
            bucket.documents().contains(MfaDelete.KIND.name())
                ? Optional.of("the bucket has MFA delete")
                : LifecycleDocument.of(present).rules().targetClasses().stream()
                    .filter(isAvailable.negate())
                    .findFirst()
                    .map(name -> "the storage class " + name + " is not available"));
    if (obstacle.isPresent()) {
      LOG.warn(
          "declare.buckets.{}: lifecycle is not applied, because {}",
          bucket.name(),
          obstacle.get());
    } else {
      set(bucket, LifecycleDocument.KIND.name(), "lifecycle", text);
    }
  }

  /** Gives a bucket a document, or deletes it if the text is empty. */
  private void set(Bucket bucket, DocumentName name, String setting, Optional<String> text)
      throws IOException {
    if (!index.query(new Query.ReadDocument(bucket.id(), name)).equals(text)) {
      change(
          bucket,
          setting,
          text.isPresent()
              ? new Command.PutDocument(bucket.id(), name, text.get())
              : new Command.DeleteDocument(bucket.id(), name));
    }
  }

  /** Returns the policy of public-read. Later starts recognize it by its exact text. */
  private static String publicPolicy(Bucket bucket) {
    return
"""
{"Version":"2012-10-17","Statement":[{"Sid":"DeclaredPublicRead","Effect":"Allow",\
"Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::%s/*"}]}\
"""
        .formatted(bucket.name().value());
  }

  private void change(Bucket bucket, String setting, Command<Reply.ChangeBucket> command)
      throws IOException {
    if (index.submit(command) instanceof Reply.ChangeBucket.Changed) {
      LOG.info("bucket {}: {} changed as declared", bucket.name().value(), setting);
    } else if (bucket.hasOrigin()) {
      throw refusal(bucket.name(), setting + " cannot be changed while the bucket is in migration");
    } else {
      // The S3 port is open already, and a client must not be able to prevent the start.
      LOG.warn(
          "declare.buckets.{}: {} is not applied, because a client has just changed or deleted the bucket",
          bucket.name(),
          setting);
    }
  }

  private static IOException refusal(BucketName name, String reason) {
    return new IOException("declare.buckets." + name.value() + ": " + reason);
  }
}
