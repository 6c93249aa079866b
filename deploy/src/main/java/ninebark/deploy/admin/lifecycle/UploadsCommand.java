package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.setup.text.Table;
import ninebark.lifecycle.rules.AbandonedUploads;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code ninebark bucket uploads}: lists the abandoned multipart uploads. */
@Command(
    name = "uploads",
    description = {
      "List the abandoned multipart uploads of all buckets, with their size.",
      "An upload is abandoned when it has received no part for a day. Its parts take space until it"
          + " is aborted: by a client, by a lifecycle rule, or for the whole store by the setting"
          + " garbage-collection.abandoned-upload-age."
    })
public final class UploadsCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    return server.print(
        to -> to.query(UploadsEndpoints.UPLOADS, Map.of(), TIMEOUT),
        AbandonedUploads.Listing.class,
        UploadsCommand::text);
  }

  private static String text(AbandonedUploads.Listing listing) {
    var total = listing.total();
    if (total.objects() == 0) {
      return "No multipart upload is abandoned. Uploads that were active recently are not listed.\n";
    }
    var table = new Table("size", "parts", "last active", "upload id", "object");
    for (var upload : listing.largest()) {
      table.row(
          Amounts.bytes(upload.bytes()),
          upload.partCount(),
          upload.lastActive(),
          upload.uploadId(),
          upload.bucket() + "/" + upload.key());
    }
    return "%s\n%s %s%s.\n"
        .formatted(
            table.text(),
            Amounts.count(total.objects(), "abandoned upload takes", "abandoned uploads take"),
            Amounts.bytes(total.bytes()),
            listing.largest().size() < total.objects() ? "; only the largest are listed" : "");
  }
}
