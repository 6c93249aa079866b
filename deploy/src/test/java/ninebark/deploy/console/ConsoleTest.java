package ninebark.deploy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.NetworkLink;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.FilterRule;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.S3Exception;
import tools.jackson.databind.JsonNode;

/** Uses the web console in a real browser, as people do. */
@Tag("gate")
class ConsoleTest {
  /** Many times the parts that are sent at the same time. */
  private static final long LARGE_BYTES = 257 << 20;

  private static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(5);
  private static final int MAX_FIRST_VIEW_BYTES = 300_000;

  /** Times depend on other work of the machine, so by default they are only printed. */
  private static final boolean RATES = Boolean.getBoolean("ninebark.rates");

  @TempDir static Path folder;
  private static TestStore store;
  private static BrowserPage page;

  @BeforeAll
  static void start() throws Exception {
    page = BrowserPage.open(folder.resolve("profile"));
    store = TestStore.start(folder.resolve("data"), "");
  }

  @AfterAll
  static void stop() {
    if (page != null) {
      page.close();
    }
    if (store != null) {
      store.close();
    }
  }

  @BeforeEach
  void logIn() throws Exception {
    logIn(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
  }

  private static void logIn(String key, String secret) throws Exception {
    page.logIn(URI.create("http://" + store.admin()), key, secret);
  }

  private static List<String> faults() throws Exception {
    return ViewCheck.faults(page);
  }

  @Test
  void the_overview_says_whether_all_is_well() throws Exception {
    assertThat(page.run("return (await find('main h1')).textContent").stringValue())
        .contains("everything works");
    assertThat(faults()).isEmpty();
  }

  @Test
  void the_first_view_is_small_and_fast() throws Exception {
    double best = Double.MAX_VALUE;
    for (int attempt = 0; attempt < (RATES ? 5 : 1); attempt++) {
      page.clearCache();
      page.reload();
      var view =
          page.run(
              """
              await find('main h1', 'everything works');
              const all = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
              return [performance.now(), all.reduce((sum, one) => sum + one.encodedBodySize, 0)];
              """);
      assertThat(view.get(1).asInt()).isBetween(1, MAX_FIRST_VIEW_BYTES);
      best = Math.min(best, view.get(0).asDouble());
    }
    System.out.printf("First view of the console: %.0f ms%n", best);
    if (RATES) {
      assertThat(best).as("milliseconds").isLessThan(1000);
    }
  }

  @Test
  void files_are_uploaded_by_drag_and_drop_and_old_versions_restored() throws Exception {
    page.run(
        """
        location.hash = '#/buckets';
        await click('button', 'Create bucket');
        await type('dialog input[name=name]', 'documents');
        await click('dialog label', 'Keep old versions');
        await click('dialog button', 'Create');
        await find('h1', 'documents');
        """);
    for (var content : List.of("first", "second")) {
      page.run(
          """
          await find('label', 'Upload files');
          const data = new DataTransfer();
          data.items.add(new File(['%s'], 'note ü+&.txt', {type: 'text/plain'}));
          (await find('main section')).dispatchEvent(new DragEvent('drop', {dataTransfer: data, bubbles: true}));
          await find('.uploads', 'Uploaded 1 file');
          await click('.uploads button', 'Close');
          """
              .formatted(content));
    }
    try (var s3 = store.client()) {
      assertThat(read(s3, "note ü+&.txt")).isEqualTo("second");
      assertThat(faults()).isEmpty();
      page.run(
          """
          await click('a.name', 'note');
          await find('pre', 'second');
          await find('main', 'stored in the index');
          """);
      assertThat(faults()).isEmpty();
      page.run(
          """
          await click('button', 'Restore');
          await find('.toast', 'Restored');
          """);
      assertThat(read(s3, "note ü+&.txt")).isEqualTo("first");
      page.run(
          """
          location.hash = '#/buckets/documents?tab=settings';
          const policy = await find('section', 'Who may do what');
          (await until(() => policy.querySelector('button'))).click();
          await type('textarea', 'not JSON');
          (await find('textarea')).form.requestSubmit();
          await find('form .failure', 'JSON');
          """);
      assertThat(faults()).isEmpty();
    }
  }

  @Test
  void an_interrupted_upload_continues_and_needs_little_memory_for_a_large_file() throws Exception {
    var file = folder.resolve("large.bin");
    try (var s3 = store.client();
        var large = new RandomAccessFile(file.toFile(), "rw")) {
      large.setLength(LARGE_BYTES);
      s3.createBucket(r -> r.bucket("backups"));
      page.run("location.hash = '#/buckets/backups'; await find('label', 'Upload files');");
      long before = page.memoryBytes();
      page.choose("input[type=file]:not([webkitdirectory])", file);
      page.run(
          """
          // It has begun, and most of it is missing.
          await until(() => [...document.querySelectorAll('.uploads .quiet')].some(one => !one.textContent.startsWith('0 B')));
          await click('.uploads button', 'Stop');
          await find('.uploads', 'not uploaded');
          """);
      var uploads = s3.listMultipartUploads(r -> r.bucket("backups")).uploads();
      assertThat(uploads).hasSize(1);
      page.run("await click('.uploads button', 'Try again');");
      long most = page.memoryUntilUploaded(UPLOAD_TIMEOUT);
      assertThat(s3.headObject(r -> r.bucket("backups").key("large.bin")).contentLength())
          .isEqualTo(LARGE_BYTES);
      // It was the same upload.
      assertThat(s3.listMultipartUploads(r -> r.bucket("backups")).uploads()).isEmpty();
      assertThat(most - before).as("more memory of the browser").isLessThan(LARGE_BYTES / 2);
    }
  }

  private static String read(S3Client s3, String key) {
    return s3.getObjectAsBytes(request -> request.bucket("documents").key(key)).asUtf8String();
  }

  @Test
  void names_metadata_and_policies_run_no_scripts() throws Exception {
    var attack = "<img src=x onerror=window.hacked=1>";
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("attack"));
      s3.putObject(
          r ->
              r.bucket("attack")
                  .key(attack)
                  .contentType("text/html")
                  .metadata(Map.of("note", attack)),
          RequestBody.fromString("<script>window.hacked = 1</script>"));
      s3.putBucketPolicy(r ->
          r.bucket("attack")
              .policy(
                  """
                  {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Principal": "*",
                   "Action": "s3:PutObject", "Resource": "arn:aws:s3:::attack/%s"}}\
                  """
                      .formatted(attack)));
    }
    page.run(
        """
        location.hash = '#/buckets/attack';
        await click('a.name', 'onerror');
        await find('dd', 'onerror');
        await find('pre', 'script');
        // Scripts from objects are refused even if a page could include them.
        const script = document.createElement('script');
        const target = '/console/s3/attack/' + encodeURIComponent('%s');
        const ticket = await fetch('/console/ticket', {method: 'POST', headers: own(), body: JSON.stringify({target})});
        script.src = target + '?' + (await ticket.json()).query;
        const refused = new Promise(resolve => script.onerror = resolve);
        document.head.append(script);
        await refused;
        location.hash = '#/buckets/attack?tab=settings';
        await find('pre', 'onerror');
        if (window.hacked) throw new Error('a script of an object or a policy ran');
        """
            .formatted(attack));
  }

  /** Creates a user with a policy, and returns its access key and secret key. */
  static JsonNode createUser(BrowserPage page, String name, String actions, String resource)
      throws Exception {
    return page.run(
        """
        const files = document.querySelector('script[type=module]').src;
        const {iam, valueOf} = await import(files.replace('app.js', 'api.js'));
        await iam('CreateUser', {UserName: '%1$s'});
        await iam('PutUserPolicy', {UserName: '%1$s', PolicyName: 'own', PolicyDocument: JSON.stringify({
          Version: '2012-10-17', Statement: [{Effect: 'Allow', Action: [%2$s], Resource: '%3$s'}]})});
        const key = await iam('CreateAccessKey', {UserName: '%1$s'});
        return [valueOf(key, 'AccessKey/AccessKeyId'), valueOf(key, 'AccessKey/SecretAccessKey')];
        """
            .formatted(name, actions, resource));
  }

  @Test
  void users_see_only_what_they_may_do() throws Exception {
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("reports"));
      s3.putObject(r -> r.bucket("reports").key("june"), RequestBody.fromString("June"));
    }
    var keys = createUser(page, "reader", "\"s3:Get*\", \"s3:List*\"", "*");
    logIn(keys.get(0).stringValue(), keys.get(1).stringValue());
    var seen =
        page.run(
            """
            await click('a.name', 'reports');
            await click('a.name', 'june');
            await find('pre', 'June');
            await find('section', 'Versions');
            return document.body.innerText;
            """);
    assertThat(seen.stringValue())
        .contains("reader", "Download")
        .doesNotContain("Overview", "Replication", "Disks", "Delete");
    page.run(
        """
        location.hash = '#/buckets/reports?tab=settings';
        await find('pre', 'AES256');
        if (document.querySelector('main button, main .failure')) throw new Error(document.body.innerText);
        for (const [method, path] of [['GET', ''], ['GET', '/setup'], ['POST', '/start'], ['POST', '/stop']]) {
          const {status} = await fetch('/console/ninebark/replication' + path, {method, headers: own()});
          if (status !== 403) throw new Error(`${path}: ${status}`);
        }
        """);
  }

  @Test
  void a_bucket_shows_the_destination_that_does_not_accept_its_events() throws Exception {
    assertThat(
            TopCommands.run(
                "bucket", "events", "add", "gone", "http://127.0.0.1:1", "--admin", store.admin()))
        .isZero();
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("uploads"));
      var rule =
          QueueConfiguration.builder()
              .queueArn("arn:minio:sqs::gone:webhook")
              .events(Event.S3_OBJECT_CREATED)
              .build();
      s3.putBucketNotificationConfiguration(r ->
          r.bucket("uploads")
              .skipDestinationValidation(true)
              .notificationConfiguration(all -> all.queueConfigurations(rule)));
      s3.putObject(r -> r.bucket("uploads").key("june"), RequestBody.fromString("June"));
    }
    Await.await(
        Duration.ofMinutes(1), () -> store.pages().page("/events").body().contains("refused"));
    page.run(
        """
        location.hash = '#/buckets/uploads?tab=events';
        await find('td', 'fails: connection refused');
        await find('li', 'an object is created');
        """);
    assertThat(faults()).isEmpty();
    try (var s3 = store.client()) {
      s3.putBucketNotificationConfiguration(
          r -> r.bucket("uploads").notificationConfiguration(none -> {}));
    }
    page.run("location.hash = '#/'; await find('main h1', 'everything works');");
  }

  @Test
  void a_user_who_may_not_list_all_buckets_sees_their_own() throws Exception {
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("another-bucket"));
      s3.createBucket(r -> r.bucket("own"));
      s3.putObject(r -> r.bucket("own").key("report"), RequestBody.fromString("text"));
    }
    var keys = createUser(page, "guest", "\"s3:ListBucket\"", "arn:aws:s3:::own");
    logIn(keys.get(0).stringValue(), keys.get(1).stringValue());
    var seen =
        page.run(
            """
            const seen = (await find('a.name', 'own')).closest('body').innerText;
            await click('a.name', 'own');
            await find('a.name', 'report');
            return seen;
            """);
    assertThat(seen.stringValue())
        .doesNotContain("Lifecycle", "Access", "Overview", "another-bucket");
  }

  @Test
  void an_application_gets_a_user_and_its_denied_requests_are_explained() throws Exception {
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("invoices"));
    }
    var keys =
        page.run(
            """
            location.hash = '#/access';
            await click('button', 'New user');
            await type('dialog input[name=name]', 'billing');
            await find('option', 'invoices');
            await type('dialog select', 'invoices');
            await click('dialog button', 'Create user');
            await find('dialog', 'not shown again');
            return [...document.querySelectorAll('.copyable code')].map(one => one.textContent);
            """);
    assertThat(faults()).isEmpty();
    page.run("await click('dialog button', 'Done'); await click('td a', 'billing');");
    try (var billing = store.client(keys.get(0).stringValue(), keys.get(1).stringValue())) {
      billing.putObject(r -> r.bucket("invoices").key("1"), RequestBody.fromString("1"));
      assertThatThrownBy(() -> billing.deleteObject(r -> r.bucket("invoices").key("1")))
          .hasMessageContaining("s3:DeleteObject");
      page.run(
          """
          await find('main', 'bucket-access');
          await click('td button', 'Disable');
          await find('td', 'disabled');
          """);
      assertThat(faults()).isEmpty();
      assertThatThrownBy(() -> billing.getObject(r -> r.bucket("invoices").key("1")).close())
          .isInstanceOf(S3Exception.class);
    }
    page.run(
        """
        location.hash = '#/access/denied';
        const row = await find('tr', 's3:DeleteObject');
        row.querySelector('button').click();
        await find('dialog td', 'Action does not match');
        await click('dialog button', '✕');
        await type('input[type=search]', 'billing');
        await click('button', 'Search the audit log');
        await find('section:nth-of-type(2) td', 's3:DeleteObject');
        """);
    assertThat(faults()).isEmpty();
    page.run(
        """
        location.hash = '#/access/who';
        await find('option', 'invoices');
        await type('select[name=bucket]', 'invoices');
        await click('button', 'Show');
        const allowed = await find('table', ':root');
        if (allowed.textContent.includes('billing')) throw new Error('a disabled user has no access');
        """);
    assertThat(faults()).isEmpty();
  }

  @Test
  void policies_are_checked_while_they_are_typed() throws Exception {
    page.run(
        """
        location.hash = '#/access/policies';
        await click('button', 'New policy');
        await find('.checked', 'valid');
        await type('textarea', '{\\n"Statement": [}');
        await find('.checked', 'line 2, column');
        await type('textarea', '{"Statement": {"Effect": "Allow",\\n"Action": "s3:GetObject", "Ressource": "*"}}');
        await find('.checked', 'Unknown field Ressource');
        await find('.checked', 'line 2, column 28');
        """);
    assertThat(faults()).isEmpty();
  }

  @Test
  void an_object_on_one_drive_gets_no_green_mark() throws Exception {
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("fragile"));
      s3.putObject(r -> r.bucket("fragile").key("a"), RequestBody.fromBytes(new byte[1 << 20]));
    }
    page.run(
        """
        location.hash = '#/buckets/fragile?object=a';
        await find('p > .state.warning', 'No drive may fail now');
        if (document.querySelector('p > .state.ok')) throw new Error(document.body.innerText);
        """);
    assertThat(faults()).isEmpty();
  }

  @Test
  void lifecycle_rules_are_previewed_before_they_are_saved() throws Exception {
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("traces"));
      s3.putObject(r -> r.bucket("traces").key("old/1"), RequestBody.fromString("1"));
      page.run(
          """
          location.hash = '#/buckets/traces?tab=lifecycle';
          await click('button', 'New rule');
          await type('dialog input[maxlength]', 'expire');
          await type('dialog input[placeholder="all keys"]', 'old/');
          await type('dialog input[aria-label="Delete after"]', '3');
          """);
      assertThat(faults()).isEmpty();
      page.run(
          """
          await click('dialog button', 'Preview');
          await find('td', 'delete object');
          """);
      assertThat(faults()).isEmpty();
      assertThatThrownBy(() -> s3.getBucketLifecycleConfiguration(r -> r.bucket("traces")))
          .hasMessageContaining("does not exist");
      page.run("await click('button', 'Save rules'); await find('.toast', 'Saved');");
      var rule = s3.getBucketLifecycleConfiguration(r -> r.bucket("traces")).rules().getFirst();
      assertThat(rule.filter().prefix()).isEqualTo("old/");
      assertThat(rule.expiration().days()).isEqualTo(3);
    }
  }

  /** Sets a document of a bucket as another client would. */
  private static void putSetting(String bucket, String name, String xml) throws Exception {
    page.run(
        """
        const {putDocument} = await import(document.querySelector('script[type=module]').src.replace('app.js', 'api.js'));
        await putDocument('%s', '', {%s: ''}, `%s`, {headers: {'x-amz-skip-destination-validation': 'true'}});
        """
            .formatted(bucket, name, xml));
  }

  @Test
  void lifecycle_rules_that_the_form_cannot_show_survive_each_change() throws Exception {
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("odd-rules"));
      putSetting(
          "odd-rules",
          "lifecycle",
          """
          <LifecycleConfiguration>
          <Rule><ID>odd</ID><Status>Enabled</Status><Expiration><Days>9</Days></Expiration><Filter><And>
            <Prefix>&lt;b>&#13;</Prefix><Tag><Key>a=b</Key><Value> </Value></Tag></And></Filter></Rule>
          <Rule><ID>newest</ID><Status>Enabled</Status><Prefix/><NoncurrentVersionExpiration>
            <NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>
          </LifecycleConfiguration>
          """);
      var before = s3.getBucketLifecycleConfiguration(r -> r.bucket("odd-rules")).rules();
      page.run(
          """
          location.hash = '#/buckets/odd-rules?tab=lifecycle';
          await click('button', 'Edit as XML');
          await click('dialog button', 'Preview');
          await until(() => !document.querySelector('dialog'));
          await click('.rules button', 'Disable');
          await find('.rules .state', 'disabled');
          await click('.rules section:last-child button', 'Edit');
          await find('dialog legend', 'Old versions');
          await click('dialog button', 'Preview');
          await until(() => !document.querySelector('dialog'));
          await click('button', 'Save rules');
          await until(() => !document.querySelector('.notice'));
          """);
      var after = s3.getBucketLifecycleConfiguration(r -> r.bucket("odd-rules")).rules();
      assertThat(after.getFirst())
          .isEqualTo(before.getFirst().toBuilder().status("Disabled").build());
      assertThat(after.getLast().noncurrentVersionExpiration())
          .isEqualTo(before.getLast().noncurrentVersionExpiration());

      s3.deleteBucketLifecycle(r -> r.bucket("odd-rules"));
      page.run(
          """
          await click('.rules button', 'Delete');
          await click('button', 'Save rules');
          await find('.failure', 'changed elsewhere');
          """);
    }
  }

  @Test
  void the_form_for_events_adds_and_changes_a_rule_and_leaves_the_others() throws Exception {
    assertThat(
            TopCommands.run(
                "bucket", "events", "add", "form", "http://127.0.0.1:1", "--admin", store.admin()))
        .isZero();
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("pictures"));
      var rule =
          """
          <QueueConfiguration><Id>%s</Id><Queue>arn:minio:sqs::form:webhook</Queue>
          <Event>s3:ObjectCreated:Copy</Event><Filter><S3Key><FilterRule><Name>Prefix</Name>
          <Value>%1$s&lt;b>&#13;</Value></FilterRule></S3Key></Filter></QueueConfiguration>
          """;
      putSetting(
          "pictures",
          "notification",
          "<NotificationConfiguration>%s%s</NotificationConfiguration>"
              .formatted(rule.formatted("changed"), rule.formatted("other")));
      var before =
          s3.getBucketNotificationConfiguration(r -> r.bucket("pictures")).queueConfigurations();
      page.run(
          """
          location.hash = '#/buckets/pictures?tab=events';
          await click('.rules button', 'Edit');
          await type('dialog input[name=suffix]', '.jpg');
          await click('dialog label', 'its tags change');
          """);
      assertThat(faults()).isEmpty();
      page.run(
          """
          await click('dialog button', 'Save rule');
          await find('.toast', 'Saved');
          await click('button', 'New rule');
          await type('dialog input[name=name]', 'new');
          await type('dialog select', 'arn:minio:sqs::form:webhook');
          await type('dialog input[name=prefix]', 'in/');
          await find('dialog small', 'tested first');
          await click('dialog button', 'Save rule');
          await find('.rules h2', 'new');
          """);
      var after =
          s3.getBucketNotificationConfiguration(r -> r.bucket("pictures")).queueConfigurations();
      assertThat(after).map(QueueConfiguration::id).containsExactly("changed", "other", "new");
      assertThat(after.getFirst().eventsAsStrings())
          .containsExactly("s3:ObjectCreated:Copy", "s3:ObjectTagging:*");
      assertThat(after.getFirst().filter().key().filterRules())
          .map(FilterRule::value)
          .containsExactly("changed<b>\r", ".jpg");
      assertThat(after.get(1)).isEqualTo(before.get(1));
    }
  }

  @Test
  void a_second_site_is_set_up_watched_and_stopped() throws Exception {
    try (var first = TestStore.start(folder.resolve("first"), "");
        var second = TestStore.start(folder.resolve("second"), "");
        var link = new NetworkLink(second.endpoint());
        var here = first.client();
        var there = second.client()) {
      here.createBucket(r -> r.bucket("photos"));
      here.putObject(r -> r.bucket("photos").key("cat"), RequestBody.fromString("cat"));
      page.logIn(
          URI.create("http://" + first.admin()), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
      page.run(
          """
          location.hash = '#/backup';
          await find('h2', 'This store has no backup');
          location.hash = '#/replication';
          await click('button', 'Set up a second site');
          await find('dialog .notice', 'turns on versioning in 1 bucket: photos');
          await type('dialog input[name=address]', '%s');
          await type('dialog input[name=accessKey]', '%s');
          await type('dialog input[name=secretKey]', 'wrong-secret');
          await click('dialog button', 'and start');
          if ((await find('dialog .failure')).textContent.includes('wrong-secret')) throw new Error('shows the secret');
          """
              .formatted(link.address(), StoreProcess.ACCESS_KEY));
      assertThat(faults()).isEmpty();
      var shown =
          page.run(
              """
              await type('dialog input[name=secretKey]', '%s');
              await click('dialog button', 'and start');
              await find('dialog li', 'photos is being replicated');
              await click('dialog button', 'Done');
              await find('h2', '%s');
              await find('td', 'users and rights');
              await find('tr:has(a):has(.state.ok)', ' ago');
              return document.body.innerHTML + await (await fetch('/console/ninebark/replication/setup', {headers: own()})).text();
              """
                  .formatted(StoreProcess.SECRET_KEY, link.address()));
      assertThat(shown.stringValue()).doesNotContain(StoreProcess.SECRET_KEY);
      assertThat(faults()).isEmpty();
      assertThat(there.listObjectsV2(r -> r.bucket("photos")).keyCount()).isOne();

      link.cut();
      here.putObject(r -> r.bucket("photos").key("dog"), RequestBody.fromString("dog"));
      page.run(
          """
          await find('tr:has(a) .state:not(.ok)');
          await click('button', 'Stop');
          await click('dialog button', 'Stop replication');
          await find('h2', 'No bucket is replicated');
          """);
    }
  }

  /** Gives the real responses the machines of a large cluster, of which some have trouble. */
  @Test
  void the_2400_disks_of_a_large_cluster_are_summarised_by_machine() throws Exception {
    page.resize(1280, 2600);
    try {
      var height =
          page.run(
              """
              const original = window.fetch;
              const node = at => ({node: `node-${at}`, az: `az-${at % 3 + 1}`, rack: `rack-${at % 5}`, disks: 24,
                error: [4, 8].includes(at) ? 'connection refused' : undefined, maintenanceEnd: at === 8 ? '2030-01-01T12:00:00Z' : undefined});
              const nodes = Array.from({length: 100}, (_, at) => node(at));
              const disks = first => nodes.flatMap(({node, az, error}, at) => Array.from({length: 24}, (_, bay) => ({...first, node, az,
                disk: `${node}-${bay}`, drive: {...first.drive, folder: `/mnt/d${bay}`}, usedBytes: 9e12 + at * 3e10, capacityBytes: 2e13,
                state: error || (at === 3 && bay === 7) ? 'offline' : 'up'})));
              const azs = [1, 2, 3].map(at => ({az: `az-${at}`, mayFail: true, reads: 'continue', writes: 'continue'}));
              window.fetch = async (address, options) => {
                const response = await original(address, options);
                if (!/ninebark.(status|disks)$/.test(address)) return response;
                const real = await response.json();
                return Response.json({...real, hasLocalDisks: false, nodes, azs, disks: disks(real.disks[0])});
              };
              location.hash = '#/cluster';
              await find('.node', 'maintenance until');
              await find('.node', '23 online, 1 offline');
              return document.querySelector('.zones').offsetHeight;
              """);
      page.screenshot(Path.of("target/large-cluster.png"));
      assertThat(height.asInt()).isLessThan(2400);
      page.run(
          """
          await click('.node button', 'node-99');
          await click('dialog button', '/mnt/d23');
          await find('dialog', 'Disk node-99:/mnt/d23');
          """);
    } finally {
      page.reload();
      page.resize(1100, 800);
    }
  }
}
