package ninebark.deploy.admin.quota;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark bucket quota}: limits what buckets and accounts may store. */
@Command(
    name = "quota",
    description = "Limit the bytes and objects of a bucket or account.",
    synopsisSubcommandLabel = "COMMAND")
public final class QuotaCommand extends CommandGroup {
  /** The bucket or account that a command is about. */
  static final class Target {
    @Parameters(paramLabel = "BUCKET", arity = "0..1", description = "The bucket.")
    private Optional<String> bucket = Optional.empty();

    @Option(
        names = "--account",
        paramLabel = "NUMBER",
        description = "All buckets of this account, which has 12 digits, instead of one bucket.")
    private Optional<String> account = Optional.empty();

    Map<String, String> parameters() {
      var parameters = new HashMap<String, String>();
      bucket.ifPresent(name -> parameters.put(QuotaEndpoints.BUCKET, name));
      account.ifPresent(number -> parameters.put(QuotaEndpoints.ACCOUNT, number));
      return parameters;
    }
  }

  @Command(
      name = "set",
      description = {
        "Set the quota of a bucket or account, replacing the previous one.",
        "",
        "All versions, delete markers and parts of open uploads count. A write that exceeds the"
            + " quota",
        "is refused with 403 QuotaExceeded. Deletions always work."
      })
  int set(
      @Mixin Target target,
      @Option(
              names = "--bytes",
              paramLabel = "SIZE",
              converter = ByteSizeConverter.class,
              description = "Maximum size, for example 10GiB (default: no limit).")
          Optional<ByteSize> bytes,
      @Option(
              names = "--objects",
              paramLabel = "NUMBER",
              description = "Maximum number of objects (default: no limit).")
          Optional<Long> objects,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    if (bytes.isEmpty() && objects.isEmpty()) {
      throw invalid("expected --bytes or --objects; to remove a quota, use 'bucket quota remove'");
    }
    var parameters = target.parameters();
    bytes.ifPresent(size -> parameters.put(QuotaEndpoints.BYTES, Long.toString(size.bytes())));
    objects.ifPresent(number -> parameters.put(QuotaEndpoints.OBJECTS, number.toString()));
    return change(target, parameters, server);
  }

  @Command(name = "remove", description = "Remove the quota of a bucket or account.")
  int remove(@Mixin Target target, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return change(target, target.parameters(), server);
  }

  private int change(Target target, Map<String, String> parameters, AdminOptions server)
      throws IOException, InterruptedException {
    if (target.parameters().size() != 1) {
      throw invalid("expected a bucket or --account");
    }
    return server.print(
        to -> to.command(QuotaEndpoints.SET, parameters), QuotaView.class, QuotaView::text);
  }

  @Command(
      name = "rate",
      description = {
        "Limit the requests or bytes in each second, or show all such limits.",
        "",
        "Without BUCKET, --account and --user: show all. Without --requests and --bytes: remove"
            + " the limits.",
        "Requests beyond a limit get 503 SlowDown, after which clients try again. The limits apply"
            + " at each gateway."
      })
  int rate(
      @Mixin Target target,
      @Option(
              names = "--user",
              paramLabel = "ARN",
              description = "A user, or all sessions of a role, instead of a bucket.")
          Optional<String> user,
      @Option(
              names = "--requests",
              paramLabel = "NUMBER",
              description = "Maximum number of requests in each second.")
          Optional<Long> requests,
      @Option(
              names = "--bytes",
              paramLabel = "SIZE",
              converter = ByteSizeConverter.class,
              description = "Maximum size of what is sent and received in each second.")
          Optional<ByteSize> bytes,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var parameters = target.parameters();
    user.ifPresent(arn -> parameters.put(QuotaEndpoints.USER, arn));
    if (parameters.isEmpty() && requests.isEmpty() && bytes.isEmpty()) {
      return server.print(
          to -> to.query(QuotaEndpoints.RATES, Map.of()), RateView.class, RateView::text);
    }
    if (parameters.size() != 1) {
      throw invalid("expected a bucket, --account or --user");
    }
    requests.ifPresent(number -> parameters.put(QuotaEndpoints.REQUESTS, number.toString()));
    bytes.ifPresent(size -> parameters.put(QuotaEndpoints.BYTES, Long.toString(size.bytes())));
    return server.print(
        to -> to.command(QuotaEndpoints.SET_RATE, parameters), RateView.class, RateView::text);
  }

  @Command(
      name = "show",
      description = {
        "Show what is stored, and how much of the quota that is.",
        "",
        "Without BUCKET and --account: of all buckets and accounts with a quota."
      })
  int show(@Mixin Target target, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.query(QuotaEndpoints.QUOTAS, target.parameters()),
        QuotaView.class,
        QuotaView::text);
  }
}
