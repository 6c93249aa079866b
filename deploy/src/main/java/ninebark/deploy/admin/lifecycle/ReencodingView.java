package ninebark.deploy.admin.lifecycle;

import java.time.Instant;
import java.util.List;
import ninebark.deploy.setup.text.Table;
import ninebark.metadata.Reencoding;
import ninebark.storagenode.units.Amounts;

/** The latest re-encoding of each storage class, as {@code GET /reencoding} returns it. */
record ReencodingView(List<Progress> reencodings) {
  /**
   * @param versions examined so far
   * @param failedVersions versions that could not be re-encoded and stay as they were
   */
  record Progress(
      String storageClass,
      Reencoding.Stage stage,
      Instant started,
      long versions,
      long reencodedVersions,
      long reencodedBytes,
      long failedVersions) {}

  static ReencodingView of(List<Reencoding> all) {
    return new ReencodingView(
        all.stream()
            .map(one ->
                new Progress(
                    one.storageClass(),
                    one.stage(),
                    one.started(),
                    one.counts().examined(),
                    one.counts().rewritten(),
                    one.counts().rewrittenBytes(),
                    one.counts().failed()))
            .toList());
  }

  String text() {
    if (reencodings.isEmpty()) {
      return "No storage class was re-encoded.\n";
    }
    var table = new Table("class", "state", "started", "versions", "re-encoded", "data", "failed");
    for (var one : reencodings) {
      table.row(
          one.storageClass,
          one.stage,
          one.started,
          one.versions,
          one.reencodedVersions,
          Amounts.bytes(one.reencodedBytes),
          one.failedVersions);
    }
    return table.text();
  }
}
