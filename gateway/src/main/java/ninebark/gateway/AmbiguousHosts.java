package ninebark.gateway;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.HostName;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.metadata.Bucket;

/**
 * Refuses requests that may have their bucket in a host name which the store does not know.
 *
 * <p>SDKs send {@code PUT /notes} to {@code photos.s3.example.org} to store an object in the bucket
 * {@code photos}. Unless {@code s3.example.org} is a base domain, that would create a bucket {@code
 * notes}, and a listing of the objects would return the list of buckets, which clients read as an
 * empty bucket. The store does not guess what was meant, because {@code photos.s3.example.org} may
 * as well be its own name. It responds with an error that names the setting for both cases.
 *
 * <p>Threads: safe.
 */
final class AmbiguousHosts {
  /** Parameters of the listings of objects that ListBuckets does not have. */
  private static final List<String> OF_OBJECT_LISTINGS =
      List.of("list-type", "delimiter", "encoding-type", "marker", "max-keys", "start-after");

  private static final int MAX_REMEMBERED_NAMES = 1000;

  private final List<String> baseDomains;
  private final RequestAuthorizer authorizer;

  /** Names that begin with no bucket. This saves their requests a look-up in the index. */
  private final Cache<String, Boolean> withoutBucket =
      Caffeine.newBuilder()
          .maximumSize(MAX_REMEMBERED_NAMES)
          .expireAfterWrite(Duration.ofSeconds(1))
          .executor(Runnable::run)
          .build();

  AmbiguousHosts(List<String> baseDomains, RequestAuthorizer authorizer) {
    this.baseDomains = baseDomains;
    this.authorizer = authorizer;
  }

  /**
   * Checks an authenticated request.
   *
   * @param operation empty if the request fits none
   * @throws S3Exception if the request may be meant for a bucket in its host name
   */
  void check(
      Headers headers,
      Address address,
      QueryParameters query,
      Optional<S3Operation> operation,
      Principal sender)
      throws IOException {
    if (address.isOfControl()) {
      return;
    }
    var name = hostName(headers);
    var buckets = name instanceof HostName.Unknown unknown ? bucketsIn(unknown) : List.<Bucket>of();
    if (!(name instanceof HostName.Unknown host)
        || (host.isUsualForStores() && buckets.isEmpty())) {
      if (address.bucket().isEmpty() && query.has("list-type")) {
        throw S3Error.INVALID_REQUEST.because(
            "This listing of objects names no bucket. Put the bucket into the path, or add the"
                + " store's domain to gateway.base-domains (MINIO_DOMAIN).");
      }
      return;
    }
    if (address.bucket().isEmpty()
        && (operation.isEmpty() || OF_OBJECT_LISTINGS.stream().anyMatch(query::has))) {
      throw ambiguous(host, buckets.isEmpty() ? host.firstLabel() : name(buckets.getFirst()));
    }
    // A client that names the same bucket in the path, as in files.example.org/files, uses paths.
    if (buckets.stream().map(AmbiguousHosts::name).anyMatch(address.bucket().orElse("")::equals)) {
      return;
    }
    for (var bucket : buckets) {
      // An account must not lock the others out by naming a bucket after the store. So their
      // requests are refused only if they would fail anyway.
      if (bucket.owner().equals(sender.account())
          || (operation.filter(S3Operation::needsBucket).isPresent()
              && authorizer.lookUpBucket(address).isEmpty())) {
        throw ambiguous(host, name(bucket));
      }
    }
  }

  /** Returns the error for a missing bucket, with advice if its name comes from the host name. */
  S3Exception noSuchBucket(Headers headers, String name) {
    if (!(hostName(headers) instanceof HostName.OfBucket)) {
      return RequestAuthorizer.noSuchBucket(name);
    }
    return S3Error.NO_SUCH_BUCKET
        .because(
            ("The specified bucket does not exist. Its name comes from the host name. If %s is a"
                    + " name of the store itself, add it to gateway.base-domains (MINIO_DOMAIN).")
                .formatted(HostName.normalized(headers.first("host").orElse(""))))
        .with("BucketName", name);
  }

  private HostName hostName(Headers headers) {
    return HostName.of(headers.first("host").orElse(""), baseDomains);
  }

  /** Returns the existing buckets with which a host name begins. */
  private List<Bucket> bucketsIn(HostName.Unknown host) throws IOException {
    if (withoutBucket.getIfPresent(host.name()) != null) {
      return List.of();
    }
    var buckets = new ArrayList<Bucket>();
    for (var name : host.possibleBuckets()) {
      authorizer
          .lookUpBucket(new Address(Optional.of(name), Optional.empty()))
          .ifPresent(buckets::add);
    }
    if (buckets.isEmpty()) {
      withoutBucket.put(host.name(), true);
    }
    return List.copyOf(buckets);
  }

  private static String name(Bucket bucket) {
    return bucket.name().value();
  }

  private static S3Exception ambiguous(HostName.Unknown host, String bucket) {
    return S3Error.INVALID_REQUEST.because(
        ("The store does not know the host name %1$s. If the request is meant for the bucket %2$s,"
                + " add %3$s to gateway.base-domains (MINIO_DOMAIN), or set the client to path"
                + " style. If %1$s is the name of the store itself, add that name instead.")
            .formatted(host.name(), bucket, host.name().substring(bucket.length() + 1)));
  }
}
