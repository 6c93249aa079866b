package ninebark.deploy.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Attacks the console in a real browser, from a page without a sandbox on another port of its host,
 * and from a page in a bucket that a proxy offers under the console's own origin.
 */
@Tag("gate")
class HostilePageTest {
  private static final String PICTURE =
      "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==";

  @TempDir static Path folder;
  private static final List<String> SEEN_BY_OTHER_PORT = new CopyOnWriteArrayList<>();
  private static BrowserPage page;
  private static WillingProvider provider;
  private static TestStore store;
  private static PathProxy proxy;
  private static HttpServer otherPort;
  private static URI console;

  @BeforeAll
  static void start() throws Exception {
    page = BrowserPage.open(folder.resolve("profile"));
    page.downloadTo(folder.resolve("downloads"));
    provider = new WillingProvider();
    store =
        TestStore.start(
            folder.resolve("data"),
            TestStore.FEW_DISKS
                + """
                gateway:
                  path-prefixes: {s3: /s3, console: /admin}
                  openid: {issuer: "%s", client-id: %s, client-secret: secret of the console,
                           role: "arn:aws:iam::473060472397:role/staff"}
                """
                    .formatted(provider.issuer(), WillingProvider.CLIENT));
    console = URI.create("http://" + store.admin() + "/admin/");
    proxy = new PathProxy(store.endpoint().getPort(), console.getPort());
    otherPort = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    otherPort.createContext(
        "/",
        exchange -> {
          SEEN_BY_OTHER_PORT.add(exchange.getRequestHeaders().entrySet().toString());
          exchange.getResponseHeaders().add("content-type", "text/html");
          exchange.sendResponseHeaders(200, 0);
          exchange.close();
        });
    otherPort.start();
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("album"));
    }
  }

  @AfterAll
  static void stop() throws Exception {
    page.close();
    otherPort.stop(0);
    proxy.close();
    store.close();
    provider.close();
  }

  private static void logIn(URI address) throws Exception {
    page.logIn(address, StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
  }

  /** Creates a bucket, uploads a picture, looks at it and downloads it. */
  private static void doEverydayTasks(String bucket) throws Exception {
    page.run(
        """
        location.hash = '#/buckets';
        await click('button', 'Create bucket');
        await type('dialog input[name=name]', '%1$s');
        await click('dialog button', 'Create');
        await find('label', 'Upload files');
        const data = new DataTransfer();
        data.items.add(new File([Uint8Array.from(atob('%2$s'), one => one.charCodeAt(0))], "%1$s's.png", {type: 'image/png'}));
        (await find('main section')).dispatchEvent(new DragEvent('drop', {dataTransfer: data, bubbles: true}));
        await find('.uploads', 'Uploaded 1 file');
        await click('.uploads button', 'Close');
        await click('a.name', '.png');
        await until(() => document.querySelector('.preview img')?.naturalWidth === 1);
        await click('button', 'Download');
        """
            .formatted(bucket, PICTURE));
    var file = folder.resolve("downloads/" + bucket + "'s.png");
    Await.await(Duration.ofMinutes(1), () -> Files.exists(file) && Files.size(file) > 0);
    assertThat(file).hasBinaryContent(Base64.getDecoder().decode(PICTURE));
  }

  @Test
  void a_page_on_another_port_can_neither_read_nor_use_nor_plant_nor_flood_the_login()
      throws Exception {
    logIn(console);
    var stale = page.run("return own()['x-ninebark-login'];").stringValue();
    page.run("await click('button', 'Log out'); await find('main.login');");
    logIn(console);
    var login = page.run("return own()['x-ninebark-login'];").stringValue();

    page.go("http://127.0.0.1:" + otherPort.getAddress().getPort() + "/admin/console/s3/x");
    var loot =
        page.run(
            """
            const home = '%s';
            const loot = [document.cookie, JSON.stringify(localStorage)];
            for (const mode of ['cors', 'no-cors']) {
              for (const [method, path] of [['GET', 'session'], ['GET', 's3/'], ['POST', 's3/album?delete']]) {
                loot.push(await fetch(`${home}console/${path}`, {method, mode, credentials: 'include', headers: {'x-ninebark-console': '1'}})
                  .then(response => response.text(), () => ''));
              }
            }
            for (const name of ['ninebark', 'ninebark-%d', 'x-ninebark-login']) document.cookie = `${name}=%s; Path=/admin/console/s3`;
            for (let number = 0; number < 50; number++) document.cookie = `c${number}=${'a'.repeat(4000)}; Path=/admin`;
            return loot.join('');
            """
                .formatted(console, console.getPort(), stale));

    assertThat(loot.stringValue()).isEqualTo("{}");
    assertThat(SEEN_BY_OTHER_PORT).isNotEmpty().noneMatch(headers -> headers.contains(login));
    page.go(console.toString());
    assertThat(page.run("return document.cookie.length;").asInt()).isGreaterThan(200_000);
    doEverydayTasks("payroll");
    page.run(
        """
        for (const cookie of document.cookie.split('; ')) document.cookie = `${cookie.split('=')[0]}=; Path=/admin; Max-Age=0`;
        """);
  }

  private static String link(String key, String type, byte[] content) throws Exception {
    try (var s3 = store.client()) {
      s3.putObject(
          r -> r.bucket("album").key(key).contentType(type), RequestBody.fromBytes(content));
    }
    return page.run(
            """
            const wanted = {endpoint: '%s/s3', bucket: 'album', key: '%s', version: '', seconds: 600};
            return (await (await fetch('console/link', {method: 'POST', headers: own(), body: JSON.stringify(wanted)})).json()).url;
            """
                .formatted(proxy.origin(), key))
        .stringValue();
  }

  @Test
  void a_page_in_a_bucket_reaches_nothing_of_a_console_below_the_same_origin() throws Exception {
    var home = URI.create(proxy.origin() + "/admin/");
    logIn(home);
    var picture = link("a.png", "image/png", Base64.getDecoder().decode(PICTURE));
    var xhtml = "<html xmlns='http://www.w3.org/1999/xhtml'><script>window.ran = 1</script></html>";
    var links = new ArrayList<String>();
    for (var type : List.of("text/html", "image/svg+xml", "text/xml", "image/png;a=b, text/html")) {
      links.add(link("page" + links.size(), type, xhtml.getBytes(StandardCharsets.UTF_8)));
    }

    for (var link : links) {
      page.go(link);
      var reached =
          page.run(
              """
              const attacks = {
                storage: () => localStorage.length,
                cookie: () => (document.cookie = 'a=b'),
                worker: () => navigator.serviceWorker.getRegistrations(),
                console: () => fetch('/admin/console/session'),
                window: async () => {
                  const tab = open('/admin/');
                  try {
                    return tab.localStorage.length;
                  } finally {
                    tab?.close();
                  }
                },
              };
              const reached = window.ran ? [] : ['its own script did not run'];
              for (const [name, attack] of Object.entries(attacks)) {
                try {
                  await attack();
                  reached.push(name);
                } catch {}
              }
              return reached.join();
              """);
      assertThat(reached.stringValue()).as(link).isEmpty();
    }

    page.go(picture);
    page.run("await until(() => document.querySelector('img')?.naturalWidth === 1);");
    page.go(home.toString());
    doEverydayTasks("proxied");
  }

  @Test
  void two_tabs_share_a_login_which_ends_at_the_server_when_one_logs_out() throws Exception {
    logIn(console);

    var statuses =
        page.run(
            """
            const tab = open(location.pathname);
            const button = await until(() => tab.document?.querySelector('.who button'));
            const headers = own();
            const status = async () => (await fetch('console/s3/', {headers})).status;
            const before = await status();
            button.click();
            await until(() => tab.document.querySelector('main.login'));
            tab.close();
            await find('main.login');
            return `${before} ${await status()}`;
            """);

    assertThat(statuses.stringValue()).isEqualTo("200 401");
  }

  @Test
  void only_the_page_that_began_a_login_at_the_provider_can_finish_it() throws Exception {
    logIn(console);
    var foreign =
        page.run(
                """
                const {iam} = await import(document.querySelector('script').src.replace('app.js', 'api.js'));
                const made = await iam('CreateOpenIDConnectProvider', {Url: '%s', 'ClientIDList.member.1': '%s'});
                await iam('CreateRole', {RoleName: 'staff', AssumeRolePolicyDocument: JSON.stringify({Version: '2012-10-17', Statement: {
                  Effect: 'Allow', Principal: {Federated: made.firstElementChild.textContent}, Action: 'sts:AssumeRoleWithWebIdentity'}})});
                const {url} = await (await fetch('console/openid', {method: 'POST', headers: own(), body: '{}'})).json();
                await click('button', 'Log out');
                await find('main.login');
                return url;
                """
                    .formatted(provider.issuer(), WillingProvider.CLIENT))
            .stringValue();

    page.go(foreign);
    page.run("await find('main.login', 'not begun in this browser');");
    page.follow("Log in with your organisation", "header.bar");

    assertThat(
            page.run("return (await find('.who span')).title + ' ' + location.href;").stringValue())
        .endsWith("assumed-role/staff/ann " + console);
  }

  @Test
  void a_name_cannot_reverse_the_text_of_the_console() throws Exception {
    try (var s3 = store.client()) {
      s3.putObject(
          r -> r.bucket("album").key("bill" + (char) 0x202E + "fdp.exe"), RequestBody.empty());
    }
    logIn(console);

    var shown =
        page.run(
            "location.hash = '#/buckets/album'; return (await find('a.name', 'bill')).textContent;");

    assertThat(shown.stringValue()).contains("bill\\u202efdp.exe");
  }

  @Test
  void the_console_works_over_https() throws Exception {
    var own = Files.createDirectory(folder.resolve("https"));
    try (var secure =
        TestStore.start(own.resolve("data"), TestStore.FEW_DISKS + TestStore.https(own))) {
      page.trustAnyCertificate();
      logIn(URI.create("https://" + secure.admin()));
      doEverydayTasks("secure");
    }
  }
}
