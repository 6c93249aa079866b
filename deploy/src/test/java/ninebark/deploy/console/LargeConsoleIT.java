package ninebark.deploy.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.ManyKeys;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console with a million keys in one folder, and with a file of 5 GB. */
class LargeConsoleIT {
  private static final int KEYS = Soak.choose(30_000, 1_000_000);
  private static final long SMALL_FILE = 5 << 20;
  private static final long LARGE_FILE = 5L << 30;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** A page with 30 frames a second scrolls smoothly. */
  private static final Duration MAX_FRAME_TIME = Soak.latencyBound(Duration.ofMillis(34));

  @TempDir Path folder;

  @Test
  void many_keys_are_listed_once_each_and_scroll_smoothly() throws Exception {
    var data = folder.resolve("data");
    try (var store = StoreProcess.start(data, StoreProcess.Options.MEASURED);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("large"));
      assertThat(store.stop()).isZero();
    }
    ManyKeys.fill(
        data.resolve("index"),
        "large",
        KEYS / ManyKeys.FOLDER_KEYS,
        (thousand, number) -> "key-%03d%03d".formatted(thousand, number));
    try (var store = StoreProcess.start(data, StoreProcess.Options.MEASURED);
        var page = BrowserPage.open(folder.resolve("profile"))) {
      page.logIn(store.admin(), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
      page.run("location.hash = '#/buckets/large'; await find('a.name', 'key-000000');");
      var isComplete =
          """
          const list = await find('.virtual');
          const frame = () => new Promise(requestAnimationFrame);
          for (const end = Date.now() + 10000; Date.now() < end; await frame()) {
            list.scrollTop = list.scrollHeight;
            if (document.querySelector('main [role=status]').textContent.endsWith(' names')) return true;
          }
          return false;
          """;
      long began = System.nanoTime();
      Await.await(TIMEOUT, () -> page.run(isComplete).asBoolean());
      var seconds = (System.nanoTime() - began) / 1e9;
      assertThat(page.run("return (await find('main [role=status]')).textContent;").stringValue())
          .isEqualTo(String.format(Locale.ROOT, "%,d names", KEYS));
      page.run(
          """
          const list = await find('.virtual');
          list.scrollTop = list.scrollHeight;
          await find('a.name', 'key-%06d');
          """
              .formatted(KEYS - 1));
      var frames =
          page.run(
              """
              const list = await find('.virtual');
              const frame = () => new Promise(requestAnimationFrame);
              const frames = [];
              for (let step = 0, last = await frame(); step < 120; step++) {
                list.scrollTop -= 5000;
                const now = await frame();
                frames.push(now - last);
                last = now;
              }
              if (document.querySelectorAll('.entry').length > 100) throw new Error('invisible rows exist');
              return frames.sort((one, other) => one - other);
              """);
      double median = frames.get(frames.size() / 2).asDouble();
      double slow = frames.get(frames.size() * 95 / 100).asDouble();
      System.out.printf(
          "%d keys: listed in %.0f s, frames of %.0f ms, 95 %% below %.0f ms%n",
          KEYS, seconds, median, slow);
      assertThat(median).as("milliseconds of a frame").isLessThan(MAX_FRAME_TIME.toMillis());
      sortAndSelectAll(page);
    }
  }

  /** Both must cover the whole folder, although the page keeps only a part of it. */
  private static void sortAndSelectAll(BrowserPage page) throws Exception {
    page.run("await click('.titles button', 'name');");
    awaitText(page, "the first 10,000 of %,d names");
    page.run(
        """
        await find('[role=listitem]:first-child', 'key-%06d');
        await click('[aria-label="Select all"]');
        await find('.tools', 'also those not shown');
        await click('.tools button', 'Size');
        """
            .formatted(KEYS - 1));
    awaitText(page, "in %,d objects");
  }

  private static void awaitText(BrowserPage page, String format) throws Exception {
    var script =
        String.format(
            Locale.ROOT, "return document.body.textContent.includes('" + format + "');", KEYS);
    Await.await(TIMEOUT, () -> page.run(script).asBoolean());
  }

  @Test
  @Tag("soak")
  void a_file_of_5_gb_needs_no_more_memory_than_one_of_5_mb() throws Exception {
    try (var store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.LAUNCHED);
        var s3 = store.client();
        var page = BrowserPage.open(folder.resolve("profile"))) {
      s3.createBucket(r -> r.bucket("backups"));
      page.logIn(store.admin(), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
      page.run("location.hash = '#/buckets/backups'; await find('label', 'Upload files');");
      long small = memoryOfUpload(page, SMALL_FILE);
      long large = memoryOfUpload(page, LARGE_FILE);
      System.out.printf("Memory of the browser: %d MB, then %d MB%n", small >> 20, large >> 20);
      assertThat(s3.headObject(r -> r.bucket("backups").key("file-" + LARGE_FILE)).contentLength())
          .isEqualTo(LARGE_FILE);
      // The parts that are sent at the same time, and what the browser has not freed yet.
      assertThat(large - small).isLessThan(LARGE_FILE / 20);
    }
  }

  /** Returns the most memory that the browser has during the upload of a file. */
  private long memoryOfUpload(BrowserPage page, long length) throws Exception {
    var file = folder.resolve("file-" + length);
    try (var content = new RandomAccessFile(file.toFile(), "rw")) {
      content.setLength(length);
    }
    page.choose("input[type=file]:not([webkitdirectory])", file);
    return page.memoryUntilUploaded(TIMEOUT);
  }
}
