package ninebark.metadata;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import ninebark.erasure.checksum.Sha256;

/** Canonical id of an account, which owns buckets and objects. */
public record AccountId(String value) {
  private static final long FIRST_NUMBER = 100_000_000_000L;

  public AccountId {
    if (value.isEmpty()) {
      throw new IllegalArgumentException("account id: must not be empty");
    }
  }

  /** Returns the 12-digit number that stands for the account in ARNs, a hash of the id. */
  public String number() {
    var hash = Sha256.start().digest(value.getBytes(StandardCharsets.UTF_8));
    long positive = ByteBuffer.wrap(hash).getLong() & Long.MAX_VALUE;
    return Long.toString(FIRST_NUMBER + positive % (9 * FIRST_NUMBER));
  }

  /** Returns true for the canonical id and for the number of the account. Clients send either. */
  public boolean isNamed(String idOrNumber) {
    return value.equals(idOrNumber) || number().equals(idOrNumber);
  }

  @Override
  public String toString() {
    return value;
  }
}
