package ninebark.storagenode.provider;

import ninebark.storagenode.text.Texts;

/** The address of a folder at a provider, and its access key. */
public record ProviderAccess(String url, String accessKeyId, String secret) {
  public ProviderAccess {
    url = Texts.withoutTrailing('/', url);
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return url;
  }
}
