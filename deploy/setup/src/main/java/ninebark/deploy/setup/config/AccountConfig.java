package ninebark.deploy.setup.config;

import java.util.List;
import ninebark.storagenode.text.Texts;

/** An account beside the root account. The canonical id has 64 hex digits. */
public record AccountConfig(String id, String displayName, List<KeyConfig> keys) {
  /** An access key. Its text form does not contain the secret. */
  public record KeyConfig(String accessKey, String secretKey) {
    public KeyConfig {
      if (accessKey.length() < 3 || secretKey.length() < 8) {
        throw new IllegalArgumentException(
            "access-key and secret-key: found %s and %s characters, expected at least 3 and 8"
                .formatted(accessKey.length(), secretKey.length()));
      }
    }

    @Override
    public String toString() {
      return "KeyConfig[" + accessKey + ", secret not shown]";
    }
  }

  public AccountConfig {
    if (!Texts.isHex(id, 64)) {
      throw new IllegalArgumentException("id: found '" + id + "', expected 64 hex digits");
    }
    keys = List.copyOf(keys);
  }
}
