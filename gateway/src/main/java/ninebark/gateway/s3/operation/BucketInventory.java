package ninebark.gateway.s3.operation;

import java.io.IOException;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.document.InventoryDocument;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.inventory.InventoryReport;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.metadata.Bucket;

/** The target buckets of inventories. */
public record BucketInventory(Backend backend) {
  /** Checks that the lists of a new configuration could be stored now. */
  void checkTarget(S3Request request, String text) throws IOException {
    var inventory = InventoryDocument.read(text);
    if (!inventory.isEnabled()) {
      return;
    }
    var source = request.bucket();
    var target = inventory.target().bucket();
    var into = backend.index().findBucket(target);
    if (into.isEmpty()) {
      throw S3Error.invalidArgument("The target bucket does not exist.", "Bucket", target);
    }
    var account = recipient(source, inventory.target());
    if (!into.get().owner().isNamed(account)) {
      throw S3Error.invalidArgument(
          "The target bucket belongs to another account. AccountId must name its owner.",
          "AccountId",
          account);
    }
    var folder = InventoryReport.folder(source, inventory);
    if (!new ServiceTarget(backend, into.get())
        .allows(service(source), folder + "data/", headers(inventory.target()), request)) {
      throw S3Error.invalidArgument(
          "The policy of bucket %s must allow the service %s to perform s3:PutObject on %s*."
              .formatted(target, Policy.INVENTORY, folder),
          "Bucket",
          target);
    }
  }

  /**
   * Returns the account that must own the target bucket. By default it is that of the source,
   * because any account can take the name of a target that was deleted.
   */
  public static String recipient(Bucket source, InventoryDocument.Target target) {
    return target.account().orElse(source.owner().number());
  }

  /** Returns the headers of the uploads that policies can test. S3 sends the same. */
  public static Headers headers(InventoryDocument.Target target) {
    var headers = Headers.builder().add(AccessControlList.CANNED, "bucket-owner-full-control");
    if (target.isEncrypted()) {
      headers.add(
          ObjectEncryption.ALGORITHM, target.encryptionKey().isPresent() ? "aws:kms" : "AES256");
    }
    target.encryptionKey().ifPresent(key -> headers.add(ObjectEncryption.KMS_KEY, key));
    return headers.build();
  }

  /** Returns the sender of the inventories of a bucket. */
  public static Principal.Service service(Bucket source) {
    return new Principal.Service(Policy.INVENTORY, source.name().value(), source.owner());
  }
}
