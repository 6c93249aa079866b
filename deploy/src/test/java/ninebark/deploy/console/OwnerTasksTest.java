package ninebark.deploy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.gateway.http.message.PercentCoding;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;
import tools.jackson.databind.JsonNode;

/** The owner of a server with six drives finishes tasks in a real browser, without a command. */
@Tag("gate")
class OwnerTasksTest {
  @TempDir static Path folder;
  private static TestStore store;
  private static S3Client s3;
  private static BrowserPage page;

  @BeforeAll
  static void start() throws Exception {
    page = BrowserPage.open(folder.resolve("profile"));
    store =
        TestStore.start(
            folder.resolve("data"),
            sixDrives(folder) + "repair: {grace: 2 s}\n" + TestStore.OTHER_ACCOUNT);
    s3 = store.client();
  }

  /** Creates six folders that count as physical drives, and returns their configuration. */
  static String sixDrives(Path parent) throws IOException {
    var disks = new ArrayList<Path>();
    for (int number = 1; number <= 6; number++) {
      var disk = Files.createDirectories(parent.resolve("d" + number).resolve("disk"));
      Files.writeString(disk.resolveSibling(".ninebark-drive"), "name d" + number);
      disks.add(disk);
    }
    return "disks: " + disks + "\n";
  }

  @AfterAll
  static void stop() {
    if (page != null) {
      page.close();
    }
    if (store != null) {
      s3.close();
      store.close();
    }
  }

  @BeforeEach
  void logIn() throws Exception {
    page.logIn(
        URI.create("http://" + store.admin()), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
  }

  /** Runs a script, and checks the view to which it leads. */
  private static void see(String script) throws Exception {
    page.run(script);
    assertThat(ViewCheck.faults(page)).isEmpty();
  }

  @Test
  void a_failed_drive_is_marked_on_every_page_and_replaced_step_by_step() throws Exception {
    s3.createBucket(r -> r.bucket("films"));
    s3.putObject(r -> r.bucket("films").key("a"), RequestBody.fromBytes(new byte[6 << 20]));
    var disk = folder.resolve("d4/disk");
    Files.move(disk, folder.resolve("pulled"));
    see(
        """
        for (const page of document.querySelectorAll('.bar nav a')) {
          page.click();
          await until(() => page.ariaCurrent);
          await find('.trouble.critical', 'd4/disk has failed: its folder is gone');
        }
        location.hash = '#/overview';
        await find('.answers .critical', 'd4/disk');
        await find('.answers .warning', '2 more drives may fail now, instead of 3');
        """);
    see(
        """
        location.hash = '#/cluster';
        await find('.disk', 'failed');
        """);
    see(
        """
        await click('.disk', 'failed');
        await find('dialog .notice', 'All objects can be read without it');
        const offered = (await find('dialog .choices', 'Replace drive')).textContent;
        if (offered.includes('Remove')) throw new Error(offered);
        """);
    see("await click('dialog a', 'Replace drive'); await find('button', 'Release the drive');");
    page.run("await click('button', 'Release the drive'); await find('.stages', 'is released');");
    var stray = Files.createFile(Files.createDirectory(folder.resolve("new")).resolve("stray"));
    Files.move(stray.getParent(), disk);
    page.run("location.hash = '#/buckets';");
    page.reload();
    see(
        """
        await click('.trouble a', 'Continue the replacement');
        await find('[aria-current=step]', 'a new disk needs an empty one');
        """);
    Files.delete(disk.resolve("stray"));
    see("await find('.notice.ok', 'You may replace the next one');");
    see(
        """
        location.hash = '#/buckets/films?object=a';
        await find('.state.ok', 'any 3 drives');
        await until(() => !document.querySelector('.trouble'));
        """);
  }

  @Test
  void the_first_screen_answers_the_five_questions_of_an_owner() throws Exception {
    see(
        "await find('.answers', 'There is none'); await find('.answers', 'Any 3 of the 6 drives may fail');");
    var answers = page.run("return document.querySelector('.answers').innerText;").stringValue();
    assertThat(answers)
        .containsSubsequence(
            "safe?",
            "Yes",
            "more fits?",
            "About",
            "full?",
            "Not known yet",
            "needs me?",
            "backup current?");
    assertThat(page.run("return document.querySelectorAll('.drives tbody tr').length;").asInt())
        .isEqualTo(6);
    for (int width : List.of(390, 1280)) {
      page.resize(width, 800);
      assertThat(
              page.run(
                      "return document.querySelector('.answers').getBoundingClientRect().bottom <= innerHeight && document.documentElement.scrollWidth <= innerWidth;")
                  .asBoolean())
          .as("the answers fit on a screen of %d pixels", width)
          .isTrue();
    }
  }

  @Test
  void receivers_of_alerts_and_destinations_are_added_tested_and_removed() throws Exception {
    List<String> paths = new CopyOnWriteArrayList<>();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        request -> {
          paths.add(request.getRequestURI().getPath());
          request.sendResponseHeaders(200, -1);
          request.close();
        });
    server.start();
    try {
      see(
          """
          location.hash = '#/alerts';
          await find('.state.warning', 'no receiver yet');
          await click('button', 'Add a receiver');
          await type('dialog [name=to]', 'owner@example.org');
          await type('dialog [name=server]', '127.0.0.1');
          await type('dialog [name=port]', '1');
          """);
      var tls = TestStore.https(Files.createDirectory(folder.resolve("mail")));
      var authority = Path.of(tls.split("\"", -1)[1]);
      page.choose("dialog [name=authority]", authority);
      see(
          """
          const honest = fetch, bodies = [];
          window.fetch = (url, options) => (bodies.push(options?.body), honest(url, options));
          await click('dialog button', 'Save');
          await find('dialog .failure', 'saved, but its test failed');
          window.fetch = honest;
          if (!bodies.join().includes('"authority":"-----BEGIN CERTIFICATE')) throw new Error(bodies.join());
          """);
      see(
          """
          await type('dialog [name=kind]', 'slack');
          await type('dialog [name=url]', 'http://127.0.0.1:%1$d/secret-chat');
          await click('dialog button', 'Save');
          await find('.toast', 'test message');
          await click('button', 'Add a destination');
          await type('dialog [name=name]', 'thumbnails');
          await type('dialog [name=url]', 'http://127.0.0.1:%1$d/secret-events');
          """
              .formatted(server.getAddress().getPort()));
      see(
          """
          await click('dialog button', 'Save');
          await click('[aria-label="Test thumbnails"]');
          await find('dialog .state.ok');
          await click('dialog button', '✕');
          await click('[aria-label="Test mail"]');
          await find('dialog .state.critical', 'failed');
          await click('dialog button', '✕');
          await find('td > .state.critical', 'the test failed');
          await find('td code', 'smtp://127.0.0.1:1');
          if (document.body.innerHTML.includes('/secret-')) throw new Error('shows a secret');
          """);
      assertThat(paths).contains("/secret-chat", "/secret-events");
      page.run(
          """
          for (const name of ['mail', 'slack', 'thumbnails']) {
            await click(`[aria-label="Remove ${name}"]`);
            await click('dialog button', 'Remove');
            await until(() => !document.querySelector(`[aria-label="Remove ${name}"]`));
          }
          """);
    } finally {
      server.stop(0);
    }
  }

  @Test
  void the_command_for_a_backup_is_prepared_because_the_console_may_not_start_one()
      throws Exception {
    see(
        """
        location.hash = '#/backup';
        await type('[name=address]', 'https://s3.example.org/a;b');
        await type('[name=days]', '90');
        await find('code', "ninebark backup start --to 'https://s3.example.org/a;b' --to-profile backup --keep 90d");
        const {status} = await fetch('/console/ninebark/backup/start', {method: 'POST', headers: own()});
        if (status !== 403) throw new Error(status);
        """);
  }

  private static void createVersioned(String bucket) {
    s3.createBucket(r -> r.bucket(bucket));
    s3.putBucketVersioning(r -> r.bucket(bucket).versioningConfiguration(v -> v.status("Enabled")));
  }

  private static void put(String bucket, String key, String content) {
    s3.putObject(r -> r.bucket(bucket).key(key), RequestBody.fromString(content));
  }

  private static List<String> keys(String bucket) {
    return s3.listObjectsV2(r -> r.bucket(bucket)).contents().stream().map(S3Object::key).toList();
  }

  @Test
  void a_folder_is_created_sorted_measured_downloaded_deleted_and_restored() throws Exception {
    createVersioned("home");
    put("home", "trip-notes", "outside");
    for (var name : List.of("<b>a", "b *?${x}+", "c/../d")) {
      put("home", "trip/" + name, name);
    }
    page.downloadTo(folder.resolve("downloads"));
    see(
        """
        location.hash = '#/buckets/home?prefix=trip/';
        await click('button', 'New folder');
        await type('dialog input', '../up');
        await click('dialog button', 'Create');
        await find('dialog .failure', 'cannot be');
        await type('dialog input', 'empty');
        await click('dialog button', 'Create');
        await find('.empty', 'Nothing here');
        await click('.crumbs a', 'trip');
        await click('.titles button', 'size');
        await until(() => [...document.querySelectorAll('a.name')].map(one => one.text).join() === 'b *?${x}+,<b>a,c/,empty/');
        await click('.tools button', 'Size');
        await find('[aria-busy=false]', '19 B in 4 objects');
        await click('dialog button', '✕');
        await click('[aria-label="Select all"]');
        await find('.tools', '4 selected');
        """);
    see("await click('.tools button', 'Download'); await find('[aria-busy=false]');");
    page.run(
        "await click('dialog .choices button', 'Download'); await until(() => !document.querySelector('dialog'));");
    var archive = folder.resolve("downloads/trip.tar");
    Await.await(Duration.ofMinutes(1), () -> Files.exists(archive) && Files.size(archive) > 0);
    assertThat(Files.readString(archive))
        .contains("trip/<b>a", "trip/empty/")
        .doesNotContain("outside");
    var before = keys("home");
    see("await click('.tools button', 'Delete'); await find('[aria-busy=false]', '4 objects');");
    page.run("await click('dialog button', 'Delete'); await find('.toast', 'Deleted 4 objects');");
    assertThat(keys("home")).containsExactly("trip-notes");
    see(
        """
        await click('.crumbs a', 'home');
        await find('a.name', 'trip-notes');
        await click('label', 'Show deleted');
        await find('.deleted a', 'trip/');
        await find('.marked:not(.deleted) a', 'trip-notes');
        await click('a.name', 'trip/');
        await find('.deleted a', '<b>a');
        await find('.entry', 'deleted');
        await click('.tools button', 'Restore');
        await find('dialog .figure', '4 objects');
        """);
    page.run(
        "await click('dialog button', 'Restore'); await find('.toast', 'Restored 4 objects');");
    assertThat(keys("home")).isEqualTo(before);
  }

  @Test
  void publishing_opens_exactly_one_folder_whatever_its_name_and_can_be_undone() throws Exception {
    s3.createBucket(r -> r.bucket("site"));
    var names = List.of("*?${x}/a", "other?${x}/a", "*z${x}/a", "*?${x}-private");
    names.forEach(key -> put("site", key, "text"));
    var block = s3.getPublicAccessBlock(r -> r.bucket("site")).publicAccessBlockConfiguration();
    see(
        """
        location.hash = '#/buckets/site?prefix=' + encodeURIComponent('*?${x}/');
        await click('.tools button', 'Publish');
        await find('dialog', 'is not published');
        """);
    page.run(
        """
        const honest = fetch;
        window.fetch = (url, options) => (options?.body?.includes?.('isAnonymous') ? new Response('', {status: 500}) : honest(url, options));
        await click('dialog button', 'Publish');
        await find('dialog [role=alert]', '');
        window.fetch = honest;
        """);
    assertThatThrownBy(() -> s3.getBucketPolicy(r -> r.bucket("site")))
        .as("the policy after a check that has failed")
        .hasMessageContaining("policy does not exist");
    see("await click('dialog button', 'Publish'); await find('.state', 'public');");
    assertThat(names).filteredOn(OwnerTasksTest::isPublic).containsExactly(names.getFirst());
    assertThat(isPublic("")).as("the listing").isFalse();
    see(
        """
        const back = location.hash;
        location.hash = '#/buckets';
        await find('td', 'site partly public');
        location.hash = '#/buckets/site';
        await find('.marked:has(.public)', '*?${x}/');
        if (document.querySelectorAll('.public').length !== 1) throw new Error('marks a private name');
        location.hash = back;
        await click('.tools button', 'Public access');
        """);
    page.run("await click('dialog button', 'Stop'); await find('dialog', 'is not published');");
    assertThat(names).noneMatch(OwnerTasksTest::isPublic);
    assertThat(s3.getPublicAccessBlock(r -> r.bucket("site")).publicAccessBlockConfiguration())
        .isEqualTo(block);
  }

  private static boolean isPublic(String key) {
    var request =
        HttpRequest.newBuilder(store.endpoint().resolve("/site/" + PercentCoding.encodePath(key)));
    try (var http = HttpClient.newHttpClient()) {
      return http.sendAsync(request.build(), HttpResponse.BodyHandlers.discarding())
              .join()
              .statusCode()
          == 200;
    }
  }

  private static JsonNode crawl(String call) throws Exception {
    return page.run(
        Files.readString(Path.of("src/test/resources/browser/press-all.js")) + "return " + call);
  }

  /** Only the console's reads of admin endpoints leave a store idle. */
  @Test
  void an_open_page_repeats_no_request_that_wakes_the_store() throws Exception {
    s3.createBucket(r -> r.bucket("idle"));
    var polls =
        crawl(
            """
            pollsOf(['access/denied', 'overview/slow', ...['objects', 'lifecycle', 'events', 'settings'].map(tab => 'buckets/idle?tab=' + tab),
              ...[...document.querySelectorAll('.bar nav a')].map(page => page.hash.slice(2))]);
            """);
    assertThat(polls)
        .map(JsonNode::stringValue)
        .contains("GET console/ninebark/lifecycle")
        .allMatch(line -> line.startsWith("GET console/ninebark/"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          watcher  | Size          | ninebark:GetStatus s3:ListBucket
          writer   | New folder    | s3:List* s3:GetObject s3:PutObject s3:CreateBucket s3:DeleteBucket
          manager  | Publish       | s3:*
          helpdesk | New key       | iam:List* iam:Get* iam:CreateAccessKey iam:DeleteUser iam:AddUserToGroup
          """)
  void no_user_is_offered_a_button_that_is_refused(String name, String expected, String actions)
      throws Exception {
    s3.createBucket(r -> r.bucket(name).objectLockEnabledForBucket(true));
    put(name, "a", "old");
    put(name, "a", "new");
    put(name, "folder/b", "text");
    var keys = ConsoleTest.createUser(page, name, "...'%s'.split(' ')".formatted(actions), "*");
    page.logIn(
        URI.create("http://" + store.admin()),
        keys.get(0).stringValue(),
        keys.get(1).stringValue());
    var result =
        crawl(
            """
            pressAll([...[...document.querySelectorAll('.bar nav a')].map(page => page.hash.slice(2)),
              ...document.querySelector('[href="#/access"]') ? ['access/users/%1$s', 'access/groups', 'access/policies'] : [],
              ...['object=a', 'prefix=folder/', 'tab=lifecycle', 'tab=events', 'tab=settings'].map(view => 'buckets/%1$s?' + view)]);
            """
                .formatted(name));
    assertThat(result.get("refused")).isEmpty();
    assertThat(result.get("pressed")).map(JsonNode::stringValue).contains(expected);
  }

  @Test
  void pressing_all_buttons_notices_one_that_is_offered_wrongly() throws Exception {
    var keys = ConsoleTest.createUser(page, "visitor", "'iam:List*'", "*");
    page.logIn(
        URI.create("http://" + store.admin()),
        keys.get(0).stringValue(),
        keys.get(1).stringValue());
    page.run(
        """
        const honest = fetch;
        window.fetch = (url, options) => url === 'console/rights' ? Response.json(Array(9).fill(true)) : honest(url, options);
        """);
    assertThat(crawl("pressAll(['access/groups']);").get("refused").toString())
        .contains("New group", "iam:CreateGroup");
  }

  @Test
  void the_root_user_of_another_account_sees_no_page_of_the_owner() throws Exception {
    page.logIn(URI.create("http://" + store.admin()), "APPKEY", "app-secret");
    assertThat(page.run("return (await find('.bar nav')).textContent;").stringValue())
        .isEqualTo("BucketsLifecycleAccess");
  }
}
