package ninebark.gateway.client;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import ninebark.storagenode.text.Texts;

/**
 * The address of a store, or of a bucket or folder in it, as users write it.
 *
 * @param endpoint scheme, host and port
 * @param bucket empty for the whole store
 * @param folder beginning of the keys; empty or with a slash at the end
 */
public record StoreAddress(URI endpoint, String bucket, String folder) {
  /**
   * Reads {@code http://HOST:PORT[/BUCKET[/FOLDER]]}.
   *
   * @param option names the address in messages
   */
  public static StoreAddress parse(String option, URI address) throws IOException {
    if (address.getHost() == null
        || !List.of("http", "https").contains(address.getScheme())
        || address.getRawQuery() != null) {
      throw invalid(option, address);
    }
    var endpoint = URI.create(address.getScheme() + "://" + address.getRawAuthority());
    var path = Texts.withoutTrailing('/', Texts.withoutLeading('/', address.getPath()));
    int slash = path.indexOf('/');
    return slash < 0
        ? new StoreAddress(endpoint, path, "")
        : new StoreAddress(endpoint, path.substring(0, slash), path.substring(slash + 1) + "/");
  }

  /** Returns the endpoint of an address that may name no bucket. */
  public static URI endpoint(String option, URI address) throws IOException {
    var parsed = parse(option, address);
    if (!parsed.bucket.isEmpty()) {
      throw invalid(option, address);
    }
    return parsed.endpoint;
  }

  private static IOException invalid(String option, URI address) {
    return new IOException(option + ": found '" + address + "', expected http://HOST:PORT");
  }

  /** Returns true if it names a bucket. */
  public boolean hasBucket() {
    return !bucket.isEmpty();
  }
}
