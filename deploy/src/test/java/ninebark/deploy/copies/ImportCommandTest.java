package ninebark.deploy.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

@Tag("gate")
class ImportCommandTest {
  private static final String SECRET = "a-secret-of-minio";

  /** The files of an archive of MinIO, in which each access key has the same secret. */
  private static final Map<String, String> ARCHIVE =
      Map.of(
          "policies",
          """
          {"consoleAdmin": {"Version": "2012-10-17", "Statement": [
             {"Effect": "Allow", "Action": ["admin:*"]},
             {"Effect": "Allow", "Action": ["kms:*"]},
             {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"]}]},
           "diagnostics": {"Version": "2012-10-17", "Statement": [
             {"Effect": "Allow", "Action": ["admin:ServerInfo", "admin:ServerTrace"],
              "Resource": ["arn:aws:s3:::*"]}]},
           "readwrite": {"Version": "2012-10-17", "Statement": [
             {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"]}]},
           "photos": {"Version": "2012-10-17", "Statement": [
             {"Effect": "Allow", "Action": ["s3:ListBucket", "s3:GetObject", "s3:PutObject"],
              "Resource": ["arn:aws:s3:::photos/*"]},
             {"Effect": "Allow", "Action": ["s3:*"],
              "Resource": ["arn:aws:s3:::home/${aws:username}/*"]}]}}
          """,
          "users",
          """
          {"site": {"secretKey": "SECRET", "status": "enabled"},
           "old": {"secretKey": "SECRET", "status": "disabled"},
           "ann b": {"secretKey": "SECRET", "status": "enabled"}}
          """,
          "groups",
          """
          {"staff": {"version": 1, "status": "enabled", "members": ["ann b"],
            "updatedAt": "2024-04-23T21:34:43.587429659Z"}}
          """,
          "svcaccts",
          """
          {"SITEFURTHERKEY": {"parent": "site", "accessKey": "SITEFURTHERKEY",
             "secretKey": "SECRET", "groups": null,
             "claims": {"accessKey": "SITEFURTHERKEY", "parent": "site",
               "sa-policy": "inherited-policy"},
             "sessionPolicy": null, "status": "on", "name": "", "description": "",
             "expiration": "1970-01-01T00:00:00Z"},
           "SITEREADER": {"parent": "site", "accessKey": "SITEREADER", "secretKey": "SECRET",
             "groups": null, "claims": {},
             "sessionPolicy": {"Version": "2012-10-17", "Statement": [
               {"Effect": "Allow", "Action": ["s3:Get*"], "Resource": ["arn:aws:s3:::*"]}]},
             "status": "on", "name": "", "description": "", "expiration": "2999-01-01T00:00:00Z"},
           "SITEEXPIRED": {"parent": "site", "accessKey": "SITEEXPIRED", "secretKey": "SECRET",
             "groups": null, "claims": {}, "sessionPolicy": null, "status": "on",
             "expiration": "2020-01-01T00:00:00Z"},
           "ROOTKEY": {"parent": "minioadmin", "accessKey": "ROOTKEY", "secretKey": "SECRET",
             "groups": null, "claims": {}, "sessionPolicy": null, "status": "on",
             "expiration": "1970-01-01T00:00:00Z"}}
          """,
          "user_mappings",
          """
          {"site": {"version": 0, "policy": "photos,deleted"}, "old": {"policy": "readwrite"}}
          """,
          "group_mappings",
          """
          {"staff": {"version": 0, "policy": "diagnostics,readwrite"},
           "cn=lab,dc=example": {"version": 0, "policy": "readwrite"}}
          """,
          "stsuser_mappings",
          "{\"uid=eve,dc=example\": {\"version\": 0, \"policy\": \"consoleAdmin\"}}");

  @TempDir Path folder;

  private Path archive(Map<String, String> files) throws IOException {
    var file = folder.resolve("minio-iam-info.zip");
    try (var zip = new ZipOutputStream(Files.newOutputStream(file))) {
      for (var each : files.entrySet()) {
        zip.putNextEntry(new ZipEntry("iam-assets/" + each.getKey() + ".json"));
        zip.write(each.getValue().replace("SECRET", SECRET).getBytes(StandardCharsets.UTF_8));
      }
    }
    return file;
  }

  private record Result(int exitCode, String text) {}

  /** Runs a command and returns all that it prints, which must not contain a secret. */
  private static Result run(String... arguments) {
    var printed = new ByteArrayOutputStream();
    var out = System.out;
    var err = System.err;
    var both = new PrintStream(printed, true, StandardCharsets.UTF_8);
    int exitCode;
    try {
      System.setOut(both);
      System.setErr(both);
      exitCode = TopCommands.run(arguments);
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
    var text = printed.toString(StandardCharsets.UTF_8);
    assertThat(text).doesNotContain(SECRET, "only-for-tests");
    return new Result(exitCode, text);
  }

  private static void put(S3Client s3, String bucket) {
    s3.putObject(r -> r.bucket(bucket).key("a"), RequestBody.fromString("a"));
  }

  private static void assertDenied(Runnable request) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            S3Exception.class, refused -> assertThat(refused.statusCode()).isEqualTo(403));
  }

  /** Returns the operations that a key may perform, such as {@code photos put}. */
  private static List<String> rights(TestStore store, S3Client root, String accessKey) {
    var allowed = new ArrayList<String>();
    try (var s3 = store.client(accessKey, "only-for-tests")) {
      for (var bucket : List.of("photos", "others")) {
        put(root, bucket);
        var requests = new LinkedHashMap<String, Runnable>();
        requests.put("put", () -> put(s3, bucket));
        requests.put("list", () -> s3.listObjectsV2(r -> r.bucket(bucket)));
        requests.put("get", () -> s3.getObjectAsBytes(r -> r.bucket(bucket).key("a")));
        requests.put("delete", () -> s3.deleteObject(r -> r.bucket(bucket).key("a")));
        requests.forEach((name, request) -> {
          try {
            request.run();
            allowed.add(bucket + " " + name);
          } catch (S3Exception refused) {
            assertThat(refused.statusCode()).isEqualTo(403);
          }
        });
      }
    }
    return allowed;
  }

  /** The archive is from a MinIO server, where each key could do the same. */
  @Test
  void imported_access_keys_work_with_the_rights_that_they_had() throws Exception {
    var file = Path.of(getClass().getResource("/minio/iam-info.zip").toURI()).toString();
    try (var store = TestStore.start(folder.resolve("data"), "");
        var root = store.client()) {
      root.createBucket(r -> r.bucket("photos"));
      root.createBucket(r -> r.bucket("others"));
      assertThat(rights(store, root, "site")).isEmpty();
      var imported =
          run("migrate", "iam", file, "--root-user", "minioadmin", "--admin", store.admin());
      assertThat(imported.exitCode).as(imported.text).isZero();

      assertThat(rights(store, root, "site"))
          .containsExactly("photos put", "photos list", "photos get");
      assertThat(rights(store, root, "SITEFURTHERKEY")).isEqualTo(rights(store, root, "site"));
      assertThat(rights(store, root, "SITEREADER")).containsExactly("photos get");
      assertThat(rights(store, root, "ROOTKEY")).hasSize(8);
      assertThat(rights(store, root, "ann")).hasSize(8);
      assertThat(rights(store, root, "old")).isEmpty();
    }
  }

  @Test
  void a_dry_run_lists_what_has_no_counterpart() throws Exception {
    var file = archive(ARCHIVE).toString();
    try (var store = TestStore.start(folder.resolve("data"), "");
        var site = store.client("site", SECRET)) {
      var dryRun = run("migrate", "iam", file, "--dry-run", "--admin", store.admin());
      assertThat(dryRun.exitCode).isZero();
      assertThat(dryRun.text)
          .contains("Nothing was changed.", "its user minioadmin is not in the archive")
          .containsPattern(
              "user +site +access keys site, SITEFURTHERKEY, SITEREADER .with a policy, until")
          .containsPattern("access key +SITEEXPIRED +expired")
          .containsPattern("policy +diagnostics +without effect: admin:ServerTrace")
          .containsPattern("group +cn=lab,dc=example")
          .containsPattern("login +uid=eve,dc=example");
      assertDenied(site::listBuckets);
    }
  }

  @Test
  void an_import_is_idempotent_and_adds_what_is_new() throws Exception {
    var file = archive(ARCHIVE).toString();
    try (var store = TestStore.start(folder.resolve("data"), "");
        var root = store.client();
        var site = store.client("site", SECRET);
        var ann = store.client("ann b", SECRET)) {
      root.createBucket(r -> r.bucket("photos"));
      assertThat(run("migrate", "iam", file, "--admin", store.admin()).exitCode).isZero();
      put(site, "photos");
      var again = run("migrate", "iam", file, "--admin", store.admin());
      assertThat(again.exitCode).as(again.text).isZero();
      assertThat(again.text).contains("Unchanged, because they exist: ").doesNotContain("refused");

      var changed = new HashMap<>(ARCHIVE);
      changed.computeIfPresent("policies", (_, text) -> text.replace("photos/*", "*"));
      changed.put(
          "users",
          "{\"new\": {\"secretKey\": \"SECRET\", \"status\": \"enabled\"},"
              + " \"wider\": {\"secretKey\": \"SECRET\", \"status\": \"enabled\"}}");
      changed.put("svcaccts", "{}");
      changed.put(
          "user_mappings",
          "{\"new\": {\"policy\": \"readwrite\"}, \"wider\": {\"policy\": \"photos\"}}");
      archive(changed);
      var partly = run("migrate", "iam", file, "--admin", store.admin());
      assertThat(partly.exitCode).isEqualTo(1);
      assertThat(partly.text)
          .containsPattern("user +new +access keys new")
          .containsPattern("policy +photos +exists with another document")
          .containsPattern("user +wider +needs policy photos, which is not imported");
      try (var added = store.client("new", SECRET);
          var wider = store.client("wider", SECRET)) {
        put(added, "photos");
        assertDenied(() -> put(wider, "photos"));
      }
      put(ann, "photos");
    }
  }

  @Test
  void an_invalid_entry_does_not_stop_the_import_of_the_others() throws Exception {
    var files = new HashMap<>(ARCHIVE);
    files.put(
        "policies",
        """
        {"broken": {"Version": "2012-10-17", "Statement": [
           {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"],
            "Condition": {"NoSuchOperator": {"aws:SourceIp": "10.0.0.0/8"}}}]}}
        """);
    files.put(
        "svcaccts",
        """
        {"CONSOLEKEY": {"parent": "site", "accessKey": "CONSOLEKEY", "secretKey": "SECRET",
           "sessionPolicy": {"Version": "", "Statement": null}, "status": "on",
           "expiration": "1970-01-01T00:00:00Z"},
         "BADKEY": {"parent": "site", "accessKey": "BADKEY", "secretKey": "SECRET",
           "sessionPolicy": {"Version": "2012-10-17", "Statement": [{"Effect": "Perhaps"}]},
           "status": "on", "expiration": "1970-01-01T00:00:00Z"}}
        """);
    files.put("user_mappings", "{\"old\": {\"policy\": \"broken\"}}");
    files.put("group_mappings", "{}");
    var file = archive(files).toString();
    try (var store = TestStore.start(folder.resolve("data"), "");
        var key = store.client("CONSOLEKEY", SECRET)) {
      var imported = run("migrate", "iam", file, "--admin", store.admin());
      assertThat(imported.exitCode).isEqualTo(1);
      assertThat(imported.text)
          .containsPattern("user +site +access keys site, CONSOLEKEY")
          .containsPattern("policy +broken .*create a policy with this name")
          .containsPattern("user +old +needs policy broken")
          .containsPattern("access key +BADKEY +its policy is invalid")
          .endsWith("repeat the command.\n");
      // The key is known, and has the rights of its user: none.
      assertThatThrownBy(key::listBuckets).hasMessageContaining("identity-based policy");
    }
  }

  @Test
  void other_files_are_refused_without_their_content() throws Exception {
    var text = Files.writeString(folder.resolve("text"), SECRET);
    assertThat(run("migrate", "iam", text.toString()).text).contains("expected an archive of 'mc");
    for (var users : List.of("SECRET", "[\"SECRET\"]", "{\"a\": \"SECRET\"}")) {
      var refused = run("migrate", "iam", archive(Map.of("users", users)).toString());
      assertThat(refused.exitCode).isEqualTo(1);
      assertThat(refused.text).contains("iam-assets/users.json: expected JSON as MinIO writes it");
    }
    var large = archive(Map.of("users", " ".repeat(9 << 20))).toString();
    assertThat(run("migrate", "iam", large).text).contains("found more than 8 MiB");
  }
}
