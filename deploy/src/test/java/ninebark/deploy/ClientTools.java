package ninebark.deploy;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * Third-party programs that tests drive: a browser, boto3, the AWS CLI, Terraform, Prometheus,
 * MinIO's server and libraries, an LDAP server, and brokers.
 *
 * <p>Without its client a test is skipped, unless the file that {@code NINEBARK_CLIENTS} names
 * contains the client. {@code .ci/run} writes into it every client that it could install, so that
 * no such test is skipped there unnoticed.
 */
public final class ClientTools {
  private static final Optional<Path> LIST =
      Optional.ofNullable(System.getenv("NINEBARK_CLIENTS")).map(Path::of);

  private ClientTools() {}

  /**
   * Skips the running test if a client is missing, or fails it if the client is required.
   *
   * @param client {@code browser}, {@code boto3}, {@code aws}, {@code terraform}, {@code mc},
   *     {@code prometheus}, {@code minio}, {@code minio-py}, {@code minio-js}, {@code minio-go},
   *     {@code minio-java}, {@code restic}, {@code rclone}, {@code slapd}, {@code kafka}, {@code
   *     nats}, {@code rabbitmq}, {@code mosquitto}, {@code redis}, {@code moto}, {@code garage},
   *     {@code weed}, {@code fuse}, {@code gcc}, {@code go}, {@code haproxy} or {@code site}
   */
  public static void require(String client, boolean isInstalled) {
    assumeTrue(isAvailable(client, isInstalled), client + ": not installed, test skipped");
  }

  /**
   * Returns true if a client is installed, for a part of a test that needs it. Fails if it is
   * missing and required.
   */
  public static boolean isAvailable(String client, boolean isInstalled) {
    if (!isInstalled && LIST.isPresent() && required(LIST.get()).contains(client)) {
      throw new IllegalStateException(client + ": not found, but listed in " + LIST.get());
    }
    return isInstalled;
  }

  private static Set<String> required(Path list) {
    try {
      return Set.of(Files.readString(list).strip().split("\\s+"));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
