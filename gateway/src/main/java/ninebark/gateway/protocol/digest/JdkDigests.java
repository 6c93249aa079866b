package ninebark.gateway.protocol.digest;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Creates the JDK's digests by cloning, which avoids a provider look-up for each. */
public final class JdkDigests {
  private static final MessageDigest MD5 = create("MD5");
  private static final MessageDigest SHA1 = create("SHA-1");
  private static final MessageDigest SHA512 = create("SHA-512");

  private JdkDigests() {}

  public static MessageDigest md5() {
    return copy(MD5);
  }

  static MessageDigest sha1() {
    return copy(SHA1);
  }

  static MessageDigest sha512() {
    return copy(SHA512);
  }

  private static MessageDigest create(String name) {
    try {
      return MessageDigest.getInstance(name);
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("every Java has " + name, missing);
    }
  }

  private static MessageDigest copy(MessageDigest prototype) {
    try {
      return (MessageDigest) prototype.clone();
    } catch (CloneNotSupportedException impossible) {
      throw new IllegalStateException("the JDK's digests can be cloned", impossible);
    }
  }
}
