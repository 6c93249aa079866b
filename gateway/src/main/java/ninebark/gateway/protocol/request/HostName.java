package ninebark.gateway.protocol.request;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import ninebark.metadata.BucketName;
import ninebark.storagenode.text.Texts;

/**
 * The meaning of the host name of a request. Clients put the bucket either into the path, or in
 * front of the store's name, and a request does not say which of the two it does. Pure.
 */
public sealed interface HostName {
  /** A name or an address of the store itself, so the bucket is in the path. */
  record OfStore() implements HostName {}

  /** A name below a base domain, whose first labels are the bucket. */
  record OfBucket(String bucket) implements HostName {}

  /** A name with several labels that is not configured. It may be of either kind. */
  record Unknown(String name) implements HostName {
    /** Labels of the longest bucket name that is looked for, which bounds the look-ups. */
    private static final int MAX_LABELS = 5;

    /** Length of the longest name in DNS. */
    private static final int MAX_CHARS = 253;

    /** First labels that stores usually have, and buckets cannot have. */
    private static final Set<String> STORE_LABELS = Set.of("s3", Address.RESERVED_BUCKET);

    /** IP addresses, and the names that container platforms give to machines and services. */
    private static final Pattern NEVER_OF_BUCKET =
        Pattern.compile("host\\.(?:docker|containers)\\.internal|[^.]+\\.[^.]+\\.svc(?:\\..+)?");

    private static boolean isNeverOfBucket(String name) {
      return name.length() > MAX_CHARS
          || name.indexOf('.') < 0
          || name.startsWith("[")
          || Texts.consistsOf(name, 1, MAX_CHARS, c -> c == '.' || Texts.isDigit(c))
          || ((name.endsWith(".internal") || name.contains(".svc"))
              && NEVER_OF_BUCKET.matches(name));
    }

    /** Returns the part of the name before its first dot. */
    public String firstLabel() {
      return name.substring(0, name.indexOf('.'));
    }

    /**
     * Returns true if the name begins as those of stores usually do. It may still begin with a
     * bucket whose name has dots, such as {@code s3.photos}.
     */
    public boolean isUsualForStores() {
      return STORE_LABELS.contains(firstLabel());
    }

    /** Returns the buckets that the name would mean if its remainder were a base domain. */
    public List<String> possibleBuckets() {
      var names = new ArrayList<String>();
      int dot = name.indexOf('.');
      for (int labels = 1; dot > 0 && labels <= MAX_LABELS; labels++) {
        if (BucketName.isLegal(name.substring(0, dot))) {
          names.add(name.substring(0, dot));
        }
        dot = name.indexOf('.', dot + 1);
      }
      return names;
    }
  }

  /**
   * Returns the meaning of a host name. If several base domains fit, the longest counts.
   *
   * @param host the Host header, with or without a port
   * @param baseDomains normalized host names whose subdomains are bucket names
   */
  static HostName of(String host, List<String> baseDomains) {
    var name = normalized(host);
    if (baseDomains.contains(name)) {
      return new OfStore();
    }
    var bucket = name;
    for (var domain : baseDomains) {
      int length = name.length() - domain.length() - 1;
      if (length >= 0 && length < bucket.length() && name.endsWith("." + domain)) {
        bucket = name.substring(0, length);
      }
    }
    if (!bucket.equals(name)) {
      if (Unknown.STORE_LABELS.contains(bucket)) {
        return new OfStore();
      }
      // Developers give their services names such as s3.myapp.localhost.
      var unknown = new Unknown(name);
      if (!name.equals(bucket + ".localhost") || !unknown.isUsualForStores()) {
        return new OfBucket(bucket);
      }
    }
    return Unknown.isNeverOfBucket(name) ? new OfStore() : new Unknown(name);
  }

  /** Returns a host name in lower case, without a port and without a final dot. */
  static String normalized(String host) {
    int colon = host.lastIndexOf(':');
    var name = colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
    return Texts.lowerCase(name.endsWith(".") ? name.substring(0, name.length() - 1) : name);
  }
}
