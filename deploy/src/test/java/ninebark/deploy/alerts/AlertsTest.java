package ninebark.deploy.alerts;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static ninebark.deploy.fixture.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.status.FindingText;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows an owner from the first receiver to a lost index, with the delays of the product. */
@Tag("gate")
class AlertsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir Path folder;

  private static String alerts(TestStore store, int exitCode, String... words) {
    var line =
        Stream.of(Stream.of("alerts"), Stream.of(words), Stream.of("--admin", store.admin()));
    return CommandOutput.printed(exitCode, line.flatMap(part -> part).toArray(String[]::new));
  }

  private static String status(TestStore store) throws IOException {
    return store.pages().json("/status").path("findings").toString();
  }

  @Test
  void the_owner_hears_once_of_a_dead_drive_of_its_return_and_of_a_lost_index() throws Exception {
    try (var inboxes = new Inboxes(folder)) {
      var yaml =
          "alerts: {alive: {kind: heartbeat, url: '%s'}}".formatted(inboxes.webUrl("/alive"));
      var config = TestStore.configure(folder.resolve("data"), TestStore.FEW_DISKS + yaml);
      Path disk;
      try (var store = TestStore.start(config)) {
        await(TIMEOUT, () -> inboxes.requests.toString().contains("GET /alive"));
        addReceivers(store, inboxes);
        actAsThief(store, inboxes);
        inboxes.mails.clear();
        inboxes.requests.clear();
        inboxes.status = 500;
        disk = Path.of(store.parts().map().get().disks().getLast().drive().folder());
        Files.move(disk, folder.resolve("away"));
        await(
            TIMEOUT,
            () ->
                status(store).contains("receiver hook: responded with status 500")
                    && !inboxes.mails.isEmpty());
        assertThat(inboxes.mails)
            .singleElement()
            .asString()
            .contains("disk " + disk, "ninebark disk replace " + disk);
        assertThat(alerts(store, 0, "list")).contains("status 500", "disk " + disk);
        assertThatThrownBy(() -> admin(store).command(AlertEndpoints.TEST, Map.of("name", "alive")))
            .hasMessageContaining("is not called while an incident is open");
      }
      inboxes.status = 204;
      Files.move(folder.resolve("away"), disk);
      try (var restarted = TestStore.start(config)) {
        await(TIMEOUT, () -> inboxes.mails.size() > 1 && inboxes.requests.size() > 2);
        assertThat(inboxes.mails).hasSize(2).last().asString().contains("RESOLVED: disk " + disk);
        await(TIMEOUT, () -> alerts(restarted, 0, "list").contains("RESOLVED"));
        assertThat(alerts(restarted, 0, "list"))
            .containsSubsequence(
                "Last messages",
                disk + " works again with the same drive",
                "WARNING: disk " + disk);
        assertThat(inboxes.requests).hasSize(3).first().asString().contains("\"type\" : \"alert\"");
        assertThat(inboxes.requests.toString()).contains("\"type\" : \"resolved\"", "GET /alive");
      }
      loseIndex(config);
      for (int attempt = 0; attempt < 2; attempt++) {
        assertThatThrownBy(() -> TestStore.start(config).close()).isInstanceOf(IOException.class);
        assertThat(inboxes.mails)
            .hasSize(3)
            .last()
            .asString()
            .contains("does not start", "recover index");
      }
    }
  }

  @Test
  void a_store_on_several_drives_says_if_nobody_watches_it() throws Exception {
    var host =
        new Alerter.Host(
            "a",
            () -> "a",
            () -> Set.of("a"),
            folder,
            () -> RootKeys.of(new byte[32]),
            InstantSource.system());
    var config =
        TestStore.configure(
            folder.resolve("data"), "alerts: {a: {kind: command, command: [beep]}}");
    try (var unwatched = new Alerter(host, Map.of());
        var watched = new Alerter(host, config.alerts())) {
      assertThat(unwatched.findings(true)).containsExactly(FindingText.UNWATCHED.with());
      assertThat(unwatched.findings(false)).isEmpty();
      assertThat(watched.findings(true)).isEmpty();
      unwatched.noteScrape();
      assertThat(unwatched.findings(true)).isEmpty();
    }
  }

  private void addReceivers(TestStore store, Inboxes inboxes) throws IOException {
    var secret = Files.writeString(folder.resolve("password"), Inboxes.PASSWORD + "\n");
    alerts(
        store,
        0,
        "add",
        "me",
        inboxes.mailUrl("smtp"),
        "--to=me@example.org",
        "--user=me",
        "--secret-file=" + secret,
        "--authority=" + inboxes.authority);
    var withFile = "{\"kind\": \"webhook\", \"url\": \"https://a/\", \"authority\": \"/dev/ptmx\"}";
    assertThatThrownBy(() ->
            admin(store).sendSecrets(AlertEndpoints.ADD, Map.of("name", "a"), withFile, TIMEOUT))
        .hasMessageContaining("not the name of a file");
    alerts(store, 0, "add", "hook", inboxes.webUrl("/hidden-path"));
    assertThat(alerts(store, 0, "test")).contains("me: has accepted", "hook: has accepted");
    assertThat(inboxes.mails).singleElement().asString().contains("this is a test");
  }

  private static AdminClient admin(TestStore store) {
    return new AdminClient(
        URI.create("http://" + store.admin()), Optional.empty(), () -> TestStore.ROOT);
  }

  private static void actAsThief(TestStore store, Inboxes inboxes) {
    var admin = admin(store);
    var command = "{\"kind\": \"command\", \"command\": [\"true\"]}";
    assertThatThrownBy(() -> admin.send(AlertEndpoints.ADD, Map.of("name", "x"), command, TIMEOUT))
        .hasMessageContaining("only the configuration file");
    assertThatThrownBy(() -> admin.command(AlertEndpoints.REMOVE, Map.of("name", "alive")))
        .hasMessageContaining("configuration file");
    assertThat(alerts(store, 0, "list"))
        .contains("me@example.org")
        .doesNotContain(Inboxes.PASSWORD, "hidden-path");
    alerts(store, 0, "add", "hook", inboxes.webUrl("/other"));
    assertThat(inboxes.requests.getLast()).contains("/hidden-path", "hook was replaced");
  }

  /** Also checks that no file of the store has the password. */
  private static void loseIndex(NinebarkConfig config) throws IOException {
    try (var files = Files.walk(config.data())) {
      for (var file : files.toList().reversed()) {
        if (Files.isRegularFile(file) && Files.size(file) < 8 << 20) {
          assertThat(Files.readString(file, ISO_8859_1).contains(Inboxes.PASSWORD))
              .as("%s", file)
              .isFalse();
        } else if (file.endsWith("index-mirror") || file.equals(config.data().resolve("index"))) {
          Folders.delete(file);
        }
      }
    }
  }
}
