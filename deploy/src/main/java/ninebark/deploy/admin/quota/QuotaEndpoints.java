package ninebark.deploy.admin.quota;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.Rate;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.AccountId;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.quota.QuotaMonitor;
import ninebark.metadata.quota.QuotaUse;
import ninebark.storagenode.failure.Failures;

/**
 * The admin endpoints about quotas. Threads: safe.
 *
 * <ul>
 *   <li>{@code GET /quotas}: the use of all quotas; with {@code bucket=} or {@code account=}, of
 *       one; with {@code buckets=all}, of all buckets, also those without a quota
 *   <li>{@code POST /quotas/set} with {@code bucket=} or {@code account=}: sets the limits {@code
 *       bytes=} and {@code objects=}, and removes those that are missing
 *   <li>{@code GET /quotas/rates}: the rates of all users, accounts and buckets
 *   <li>{@code POST /quotas/rate} with {@code bucket=}, {@code account=} or {@code user=}, an ARN:
 *       sets the limits {@code requests=} and {@code bytes=} of each second, or removes both
 * </ul>
 */
public record QuotaEndpoints(
    Index index, AllBuckets buckets, QuotaMonitor monitor, Identities identities) {
  static final String QUOTAS = "/quotas";
  static final String SET = "/quotas/set";
  static final String RATES = "/quotas/rates";
  static final String SET_RATE = "/quotas/rate";
  static final String USER = "user";
  static final String REQUESTS = "requests";
  static final String BUCKET = "bucket";
  private static final String BUCKETS = "buckets";
  static final String ACCOUNT = "account";
  static final String BYTES = "bytes";
  static final String OBJECTS = "objects";

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        QUOTAS,
        AdminEndpoint.get(AdminAction.GET_STATUS, this::show),
        SET,
        AdminEndpoint.post(AdminAction.MANAGE_QUOTAS, this::set),
        RATES,
        AdminEndpoint.get(AdminAction.GET_STATUS, _ -> rates()),
        SET_RATE,
        AdminEndpoint.post(AdminAction.MANAGE_QUOTAS, this::setRate));
  }

  private Response rates() throws IOException {
    var _ = identities.refresh();
    return Response.json(RateView.of(identities.rates(), identities::shown));
  }

  private Response setRate(Request request) throws IOException {
    var target = target(request);
    if (target.isEmpty()) {
      return Response.error(404, "there is no such bucket, account or user");
    }
    Rate rate;
    try {
      rate = new Rate(number(request, REQUESTS), number(request, BYTES));
    } catch (IllegalArgumentException invalid) {
      return Response.error(400, Failures.describe(invalid));
    }
    boolean isLimited = rate.requests().isPresent() || rate.bytes().isPresent();
    identities.setRate(target.get(), isLimited ? Optional.of(rate) : Optional.empty());
    return rates();
  }

  private Optional<Rate.Target> target(Request request) throws IOException {
    var user = request.parameter(USER);
    if (user.isPresent()) {
      var _ = identities.refresh();
      return identities
          .principal(user.get())
          .map(found ->
              new Rate.Target(found.account().number(), Rate.Scope.USER, found.client().user()));
    }
    return bucket(request)
        .map(found ->
            new Rate.Target(found.owner().number(), Rate.Scope.BUCKET, found.name().value()))
        .or(() ->
            account(request).map(found -> new Rate.Target(found.number(), Rate.Scope.ACCOUNT, "")));
  }

  private Response show(Request request) throws IOException {
    if (request.parameter(BUCKETS).isPresent()) {
      var all = new ArrayList<QuotaUse>();
      for (var bucket : buckets.list()) {
        all.add(QuotaUse.of(bucket, index.query(new Query.MeasureUse(bucket.id()))));
      }
      return Response.json(new QuotaView(all));
    }
    return request.parameter(BUCKET).isEmpty() && request.parameter(ACCOUNT).isEmpty()
        ? Response.json(new QuotaView(monitor.measure()))
        : use(request);
  }

  private Response set(Request request) throws IOException {
    Quota quota;
    try {
      quota = new Quota(number(request, BYTES), number(request, OBJECTS));
    } catch (IllegalArgumentException invalid) {
      return Response.error(400, Failures.describe(invalid));
    }
    var bucket = bucket(request);
    if (bucket.isPresent()) {
      var _ = index.submit(new Command.SetQuota(bucket.get().id(), quota));
    }
    var account = account(request);
    if (account.isPresent()) {
      identities.setQuota(account.get(), quota);
    }
    monitor.refresh();
    return use(request);
  }

  private static Optional<Long> number(Request request, String parameter) {
    return request.parameter(parameter).map(Long::valueOf);
  }

  private Optional<Bucket> bucket(Request request) throws IOException {
    return index.findBucket(request.parameter(BUCKET).orElse(""));
  }

  /** Finds an account by its number or canonical id. */
  private Optional<AccountId> account(Request request) {
    var name = request.parameter(ACCOUNT).orElse("");
    return buckets.owners().stream()
        .filter(account -> account.number().equals(name) || account.value().equals(name))
        .findFirst();
  }

  private Response use(Request request) throws IOException {
    var found = new ArrayList<QuotaUse>();
    var bucket = bucket(request);
    if (bucket.isPresent()) {
      var use = index.query(new Query.MeasureUse(bucket.get().id()));
      found.add(QuotaUse.of(bucket.get(), use));
    }
    var account = account(request);
    if (account.isPresent()) {
      found.add(QuotaUse.of(account.get(), index.query(new Query.MeasureAccount(account.get()))));
    }
    return found.isEmpty()
        ? Response.error(404, "there is no such bucket or account")
        : Response.json(new QuotaView(found));
  }
}
