package ninebark.deploy.security;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import ninebark.deploy.admin.user.UserCommand;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Bucket;
import software.amazon.awssdk.services.s3.model.S3Exception;

@Tag("gate")
public class UserCommandTest {
  private static final Pattern KEY = Pattern.compile("access key +(\\S+)\\s+secret key +(\\S+)");

  @TempDir static Path folder;
  private static TestStore store;
  private static S3Client root;

  /** The offset of the store's clock. Signatures stay valid with an offset of up to 15 minutes. */
  private static volatile Duration clockLead = Duration.ZERO;

  @BeforeAll
  public static void start() throws Exception {
    store =
        TestStore.start(folder.resolve("data"), "", Map.of(), () -> Instant.now().plus(clockLead));
    var key = key(user(0, "add", "admin", "--policy", "admin"));
    root = store.client(key.group(1), key.group(2));
  }

  @AfterAll
  public static void stop() {
    root.close();
    store.close();
  }

  private static String user(int exitCode, String... arguments) {
    var all = new ArrayList<>(List.of("user"));
    all.addAll(List.of(arguments));
    all.addAll(List.of("--endpoint", store.endpoint() + "", "--data", "" + folder.resolve("data")));
    return printed(exitCode, all.toArray(String[]::new));
  }

  public static MatchResult key(String printed) {
    return KEY.matcher(printed).results().findFirst().orElseThrow();
  }

  @Test
  void a_key_is_rotated_while_the_old_one_stays_valid() {
    var old = key(user(0, "add", "site", "--policy", "readonly"));
    var printed = user(0, "rotate-key", "site");
    var renewed = key(printed);
    assertThat(printed).contains("ninebark user remove-key site " + old.group(1));
    try (var before = store.client(old.group(1), old.group(2));
        var after = store.client(renewed.group(1), renewed.group(2))) {
      before.listBuckets();
      after.listBuckets();
      // A third key would leave it unclear which one is old.
      user(1, "rotate-key", "site");

      user(0, "remove-key", "site", old.group(1));
      assertThatThrownBy(before::listBuckets).hasMessageContaining("Access Key Id");
      after.listBuckets();
    }
  }

  @Test
  void a_user_who_exists_already_is_not_changed_and_the_command_says_what_helps() {
    user(0, "add", "twice", "--policy", "readonly");
    var again =
        List.of(
            "add",
            "Twice",
            "--policy",
            "ADMIN",
            "--endpoint",
            store.endpoint() + "",
            "--data",
            "" + folder.resolve("data"));
    assertThat(CommandOutput.withExitCode(new UserCommand(), again))
        .startsWith("1 ")
        .contains("user Twice: exists already", "'ninebark user rotate-key Twice'");
  }

  @Test
  void a_disabled_user_gets_no_new_key() {
    user(0, "add", "former", "--policy", "readonly");
    assertThat(user(0, "disable", "former")).contains("former are refused");
    assertThat(user(1, "rotate-key", "former")).doesNotContain("secret key");
    assertThat(user(0, "list")).containsOnlyOnce("former").contains("disabled", "never");
  }

  @Test
  void a_user_sees_no_names_of_other_buckets() {
    root.createBucket(r -> r.bucket("sales"));
    root.createBucket(r -> r.bucket("personnel"));
    var sara = key(user(0, "add", "sara", "--policy", "readonly", "--bucket", "sales"));
    try (var s3 = store.client(sara.group(1), sara.group(2))) {
      assertThat(s3.listBuckets().buckets()).extracting(Bucket::name).containsExactly("sales");
    }
  }

  @Test
  void a_user_who_is_meant_for_one_bucket_does_not_become_administrator_of_all() {
    user(1, "add", "limited", "--policy", "admin", "--bucket", "sales");
    assertThat(user(0, "list")).doesNotContain("limited");
  }

  @Test
  void a_backup_program_adds_files_and_deletes_only_its_locks() {
    root.createBucket(r -> r.bucket("backup"));
    var printed = user(0, "add", "restic", "--policy", "backup", "--bucket", "backup");
    assertThat(printed).contains("put-bucket-versioning --bucket backup");
    var key = key(printed);
    try (var s3 = store.client(key.group(1), key.group(2))) {
      for (var name : List.of("data/a", "locks/b", "host/locks/c")) {
        s3.putObject(r -> r.bucket("backup").key(name), RequestBody.fromString("x"));
      }
      s3.deleteObject(r -> r.bucket("backup").key("locks/b"));
      s3.deleteObject(r -> r.bucket("backup").key("host/locks/c"));
      assertThatThrownBy(() -> s3.deleteObject(r -> r.bucket("backup").key("data/a")))
          .hasMessageContaining("s3:DeleteObject");
      assertThat(s3.listObjectsV2(r -> r.bucket("backup")).contents()).hasSize(1);
    }
  }

  @Test
  void access_ends_at_its_date_which_the_list_shows() throws Exception {
    assertThat(user(2, "add", "late", "--policy", "readonly", "--until", "2020-01-01"))
        .doesNotContain("secret key");
    var later = key(user(0, "add", "konrad", "--policy", "admin", "--until", "2120-02-28"));
    try (var s3 = store.client(later.group(1), later.group(2))) {
      s3.listBuckets();
    }
    var soon = Instant.now().plus(Duration.ofMinutes(5)).truncatedTo(ChronoUnit.SECONDS).toString();
    var ending = key(user(0, "add", "eve", "--policy", "admin", "--until", soon));
    assertThat(user(0, "list")).contains("2120-02-29T00:00:00Z", soon).doesNotContain("late");
    try (var s3 = store.client(ending.group(1), ending.group(2))) {
      s3.listBuckets();
      clockLead = Duration.ofMinutes(6);
      assertThatThrownBy(s3::listBuckets)
          .isInstanceOf(S3Exception.class)
          .hasMessageContaining("explicit deny");
    }
  }
}
