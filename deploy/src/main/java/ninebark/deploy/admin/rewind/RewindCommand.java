package ninebark.deploy.admin.rewind;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.GatewayOptions;
import ninebark.deploy.setup.text.PastMoment;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.request.PastBucket;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Brings the objects of a bucket back to what they were at a moment. */
@Command(
    name = "rewind",
    description = {
      "Bring a bucket, or a part of it, back to an earlier point in time.",
      "",
      "Objects that were changed or deleted since get their former content and metadata. Newer ones"
          + " stay, or get a delete marker with --delete. No bytes are copied, and every version"
          + " stays, so you can undo this by rewinding again. The bucket must have had versioning then.",
      "",
      "To restore objects from a backup, use 'ninebark backup restore'.",
      "",
      "Examples:",
      "  ninebark bucket rewind s3://photos/2026/ --at '10 min ago' --dry-run",
      "  ninebark bucket rewind s3://photos --at 2026-12-24T18:30:00",
      ""
    })
public final class RewindCommand implements Callable<Integer> {
  private static final String SCHEME = "s3://";

  /** Lines that are printed before a question. */
  private static final int EXAMPLES = 10;

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  @Parameters(
      paramLabel = "s3://BUCKET[/PREFIX]",
      description = "The bucket, and the beginning of the names of the objects.")
  private String address = "";

  @Option(
      names = "--at",
      required = true,
      paramLabel = "TIME",
      description =
          "The point in time: '10 min ago', '2 d ago', or a time such as 2026-12-24T18:30:00.")
  private String time = "";

  @Option(
      names = "--delete",
      description = {
        "Also delete the objects that did not exist then. An object whose version of that time was"
            + " deleted looks the same."
      })
  private boolean delete;

  @Option(names = "--dry-run", description = "Only print what would change.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Start without a question.")
  private boolean yes;

  @Mixin private GatewayOptions gateway;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!address.startsWith(SCHEME) || address.length() == SCHEME.length()) {
      throw invalid("expected s3://BUCKET or s3://BUCKET/PREFIX, found '" + address + "'");
    }
    int slash = address.indexOf('/', SCHEME.length());
    var bucket = address.substring(SCHEME.length(), slash < 0 ? address.length() : slash);
    var prefix = slash < 0 ? "" : address.substring(slash + 1);
    var past = new PastBucket(bucket, moment(Instant.now()));
    try (var store = gateway.store()) {
      if (dryRun || !yes) {
        var planned = walk(store, past, prefix, true);
        if (changesNothing(planned)) {
          return reportNothing(past, planned);
        }
        if (dryRun) {
          report(summary(planned) + ". Nothing was changed.");
          return CommandLine.ExitCode.OK;
        }
        if (!Terminal.confirms(summary(planned) + ". Start?")) {
          report(summary(planned) + ". Nothing was changed: add --yes to start.");
          return CommandLine.ExitCode.SOFTWARE;
        }
      }
      return reportDone(past, walk(store, past, prefix, false));
    }
  }

  private int reportDone(PastBucket past, Counts done) {
    if (changesNothing(done)) {
      return reportNothing(past, done);
    }
    report(
        "%s (%s) restored%s."
            .formatted(
                Amounts.count(done.restored, "object"),
                Amounts.bytes(done.bytes),
                delete ? ", " + done.newer + " deleted" : newerStay(done)));
    if (done.failed > 0) {
      report(Amounts.count(done.failed, "object") + " could not be restored; see above.");
      return CommandLine.ExitCode.SOFTWARE;
    }
    return CommandLine.ExitCode.OK;
  }

  private boolean changesNothing(Counts counts) {
    return counts.restored + counts.failed + (delete ? counts.newer : 0) == 0;
  }

  private int reportNothing(PastBucket past, Counts counts) {
    report("Nothing to restore to " + past.moment() + newerStay(counts) + ".");
    return CommandLine.ExitCode.OK;
  }

  private CommandLine.ParameterException invalid(String problem) {
    return new CommandLine.ParameterException(spec.commandLine(), problem);
  }

  private Instant moment(Instant now) {
    try {
      return PastMoment.parse(time, now);
    } catch (IllegalArgumentException malformed) {
      throw invalid("--at: " + Failures.describe(malformed));
    }
  }

  private String summary(Counts planned) {
    return "%s (%s) to restore%s"
        .formatted(
            Amounts.count(planned.restored, "object"),
            Amounts.bytes(planned.bytes),
            delete ? ", " + planned.newer + " to delete" : newerStay(planned));
  }

  private static String newerStay(Counts counts) {
    return counts.newer == 0
        ? ""
        : "; newer ones that stay: %d (see --delete)".formatted(counts.newer);
  }

  private void report(String line) {
    var out = spec.commandLine().getOut();
    out.println(line);
    out.flush();
  }

  /**
   * Numbers of objects.
   *
   * @param bytes size of the restored ones
   * @param newer those that did not exist at the moment
   */
  private record Counts(long restored, long bytes, long newer, long failed) {
    Counts plus(XmlElement result) {
      return new Counts(
          restored + Long.parseLong(result.required("Restored")),
          bytes + Long.parseLong(result.required("RestoredBytes")),
          newer + Long.parseLong(result.required("Newer")),
          failed + result.all("Error").size());
    }
  }

  /**
   * Lets the server find all changes since the moment.
   *
   * @param isPreview true to print them, false to undo them
   */
  private Counts walk(S3Client store, PastBucket past, String prefix, boolean isPreview)
      throws IOException, InterruptedException {
    var target =
        "/" + past.name() + "?prefix=" + PercentCoding.encode(prefix) + "&restore-versions=";
    var counts = new Counts(0, 0, 0, 0);
    long reportedNanos = System.nanoTime();
    Optional<XmlElement> last = Optional.empty();
    do {
      long examples = Math.max(0, EXAMPLES - counts.restored - counts.newer);
      var document =
          XmlWriter.document("RestoreVersions", 256)
              .text("Moment", past.moment().toString())
              .text("DeleteNewer", delete)
              .text("DryRun", isPreview)
              .text("MaxListed", dryRun ? Integer.MAX_VALUE : isPreview ? examples : 0);
      for (var marker : List.of("KeyMarker", "VersionIdMarker")) {
        last.flatMap(result -> result.optional("Next" + marker))
            .ifPresent(value -> document.text(marker, value));
      }
      var body = document.close("RestoreVersions").bytes();
      var result = store.parse(target, store.send("POST", target, Headers.EMPTY, body));
      print(result);
      counts = counts.plus(result);
      if (!dryRun && System.nanoTime() - reportedNanos > PROGRESS_INTERVAL.toNanos()) {
        reportedNanos = System.nanoTime();
        report(
            Amounts.count(counts.restored, "object")
                + (isPreview ? " found" : " restored")
                + " so far");
      }
      last = Optional.of(result);
    } while (last.get().optional("NextKeyMarker").isPresent());
    return counts;
  }

  private void print(XmlElement result) {
    for (var object : result.all("Object")) {
      report(
          object.optional("Size").isPresent()
              ? "restore  %s  (%s of %s)"
                  .formatted(
                      keyOf(object),
                      Amounts.bytes(Long.parseLong(object.required("Size"))),
                      object.required("LastModified"))
              : (delete ? "delete   " : "keep     ") + keyOf(object));
    }
    for (var error : result.all("Error")) {
      report(keyOf(error) + ": not restored: " + error.required("Message"));
    }
  }

  private static String keyOf(XmlElement element) {
    return Terminal.printable(PercentCoding.decodeQuery(element.required("Key")).orElseThrow());
  }
}
