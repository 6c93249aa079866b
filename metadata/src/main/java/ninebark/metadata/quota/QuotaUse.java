package ninebark.metadata.quota;

import java.util.Optional;
import ninebark.metadata.AccountId;
import ninebark.metadata.AccountUse;
import ninebark.metadata.Bucket;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.storagenode.text.Texts;

/**
 * The use and the quota of a bucket or account.
 *
 * @param name the bucket's name, or the account's number
 * @param objects versions, delete markers and open uploads
 */
public record QuotaUse(
    Quota.Scope scope,
    String name,
    long bytes,
    Optional<Long> quotaBytes,
    long objects,
    Optional<Long> quotaObjects) {
  public static QuotaUse of(Bucket bucket, Query.Count use) {
    return of(Quota.Scope.BUCKET, bucket.name().value(), bucket.quota(), use);
  }

  public static QuotaUse of(AccountId account, AccountUse stored) {
    return of(Quota.Scope.ACCOUNT, account.number(), stored.quota(), stored.use());
  }

  private static QuotaUse of(Quota.Scope scope, String name, Quota quota, Query.Count use) {
    return new QuotaUse(scope, name, use.bytes(), quota.bytes(), use.objects(), quota.objects());
  }

  /** Returns a text such as {@code bucket photos}. */
  public String label() {
    return Texts.lowerCase(scope.name()) + " " + name;
  }

  /** Returns the used part of the quota; the larger one if there are limits for both. */
  public double usedRatio() {
    return Math.max(ratio(bytes, quotaBytes), ratio(objects, quotaObjects));
  }

  private static double ratio(long used, Optional<Long> quota) {
    return quota.map(limit -> limit == 0 ? 1 : (double) used / limit).orElse(0.0);
  }
}
