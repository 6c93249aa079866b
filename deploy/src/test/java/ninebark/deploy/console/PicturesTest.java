package ninebark.deploy.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.lab.LabBrowser;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;

/**
 * Takes the screenshots that the documents show, and writes them to {@code deploy/target/pictures}.
 * deploy/docs/development/RELEASING.md says when to copy them to {@code deploy/docs/images}.
 */
@Tag("soak")
class PicturesTest {
  private static final Path PICTURES = Path.of("target/pictures");
  private static final String BUCKET = "media";

  /** As long as possible: the store refuses requests whose time differs by 15 minutes or more. */
  private static final int CHART_MINUTES = 14;

  @TempDir Path folder;
  private final Random random = new Random(1);

  @BeforeAll
  static void createFolder() throws Exception {
    Files.createDirectories(PICTURES);
  }

  @Test
  void the_console_shows_a_store_in_use() throws Exception {
    // The store's clock starts late and catches up, which adds bars to the chart of requests.
    var minutesLate = new AtomicLong(CHART_MINUTES);
    var drives = Path.of(System.getProperty("ninebark.drives", folder.toString()));
    try (var store =
            TestStore.start(
                drives.resolve("data"),
                OwnerTasksTest.sixDrives(drives),
                TestStore.KEYS,
                () -> Instant.now().minus(Duration.ofMinutes(minutesLate.get())));
        var s3 = store.client();
        var page = BrowserPage.open(folder.resolve("profile"))) {
      var rootKey = folder.resolve("root.key").toString();
      CommandOutput.printed(
          0, "keys", "root", "backup", rootKey, "--data", drives.resolve("data").toString());
      CommandOutput.printed(
          0, "alerts", "add", "me", "http://127.0.0.1:1", "--admin", store.admin());
      fillBucket(s3);
      while (minutesLate.get() > 0) {
        downloadForOneMinute(s3, minutesLate.decrementAndGet());
      }
      page.logIn(
          URI.create("http://" + store.admin()), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
      page.resize(1280, 1000);
      page.run(
          """
          await find('main h1', 'everything works');
          await find('.figures', 'median');
          await find('a', 'durability lab');
          """);
      page.screenshot(PICTURES.resolve("console-overview.png"));

      page.run(
          "location.hash = '#/buckets/media'; await find('a.name', 'weather.csv'); await find('.tools');");
      page.screenshot(PICTURES.resolve("console-objects.png"));

      page.run(
          """
          await click('a.name', 'weather.csv');
          await find('pre', 'Bergen');
          await find('dd', 'atlas');
          await find('.tag', 'current');
          await find('.azs', 'shard');
          """);
      page.screenshot(PICTURES.resolve("console-object.png"));
    }
  }

  private void fillBucket(S3Client s3) {
    s3.createBucket(r -> r.bucket(BUCKET));
    s3.putBucketVersioning(r ->
        r.bucket(BUCKET).versioningConfiguration(v -> v.status(BucketVersioningStatus.ENABLED)));
    for (var key :
        List.of(
            "albums/cover.jpg",
            "catalogue.pdf",
            "drafts/script.odt",
            "exports/june.zip",
            "interview.mp3",
            "opening.mp4",
            "portraits/team.jpg",
            "poster.png",
            "press-release.pdf",
            "trailer.mp4")) {
      var body = new byte[random.nextInt(200_000, 900_000) * (key.contains(".mp") ? 10 : 1)];
      random.nextBytes(body);
      s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromBytes(body));
    }
    for (int rowCount : List.of(9_000, 10_000)) {
      s3.putObject(
          r ->
              r.bucket(BUCKET)
                  .key("weather.csv")
                  .contentType("text/csv")
                  .metadata(Map.of("source", "station-12"))
                  .tagging("project=atlas&owner=research"),
          RequestBody.fromString(weatherTable(rowCount)));
    }
  }

  private String weatherTable(int rowCount) {
    var cities = List.of("Bergen", "Porto", "Lyon", "Graz");
    var table = new StringBuilder("id,city,temperature,humidity\n");
    for (int row = 0; row < rowCount; row++) {
      table.append(
          String.format(
              Locale.ROOT,
              "%d,%s,%.1f,%d\n",
              row,
              cities.get(row % cities.size()),
              random.nextDouble(25),
              random.nextInt(40, 95)));
    }
    return table.toString();
  }

  /** Sends the requests of one bar of the chart. Their number rises and falls over time. */
  private void downloadForOneMinute(S3Client s3, long minutesAgo) {
    int requestCount = (int) (25 + 12 * Math.cos(minutesAgo / 2.0)) + random.nextInt(10);
    for (int i = 0; i < requestCount; i++) {
      var _ = s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("weather.csv").range("bytes=0-65535"));
    }
  }

  @Test
  void the_lab_shows_a_hundred_years_of_failing_drives() throws Exception {
    try (var lab = LabBrowser.open(folder.resolve("profile"))) {
      lab.page().resize(1280, 780);
      lab.choose("Exercise 3");
      lab.press("Next", "+100 years");
      assertThat(lab.page().run("return document.getElementById('errors').hidden;").asBoolean())
          .isTrue();
      lab.page().screenshot(PICTURES.resolve("lab.png"));
    }
  }

  @Test
  void the_codec_report_shows_its_summary_and_first_charts() throws Exception {
    try (var page = BrowserPage.open(folder.resolve("profile"))) {
      page.resize(1250, 1008);
      page.go(Path.of("docs/reference/codecs.html").toAbsolutePath().toUri().toString());
      page.run("await find('h1', 'Erasure codecs compared');");
      page.screenshot(PICTURES.resolve("bench-codec.png"));
    }
  }
}
