package ninebark.deploy;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAccumulator;
import ninebark.storagenode.fixture.Waiting;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A page of a real browser, driven by the DevTools protocol. Threads: one.
 *
 * @see <a href="https://chromedevtools.github.io/devtools-protocol/">DevTools protocol</a>
 */
final class BrowserPage implements AutoCloseable {
  /** Longer than a wait in a script. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Functions for the scripts of tests: {@code find} waits until an element exists. */
  private static final String FUNCTIONS =
      """
      const until = async (condition, name) => {
        for (const end = Date.now() + 60_000; Date.now() < end;) {
          const found = await condition();
          if (found) return found;
          await new Promise(resolve => setTimeout(resolve, 30));
        }
        throw new Error('timeout while waiting for ' + (name ?? condition) + ' in: ' + document.body.innerText);
      };
      const find = (selector, text = '') => until(() =>
        [...document.querySelectorAll(selector)].find(one => one.textContent.includes(text)), selector + ' ' + text);
      const click = async (selector, text) => (await find(selector, text)).click();
      const type = async (selector, value) => {
        const field = await find(selector);
        field.value = value;
        field.dispatchEvent(new Event('input', {bubbles: true}));
        field.dispatchEvent(new Event('change', {bubbles: true}));
      };
      """;

  private final HttpClient http = HttpClient.newHttpClient();
  private final Chromium browser;
  private final WebSocket socket;
  private final AtomicInteger lastId = new AtomicInteger();
  private final Map<Integer, CompletableFuture<JsonNode>> waiting = new ConcurrentHashMap<>();

  private BrowserPage(Chromium browser, Path profile) throws Exception {
    this.browser = browser;
    var port = profile.resolve("DevToolsActivePort");
    Waiting.Condition<IOException> listens =
        () -> Files.exists(port) && Files.readAllLines(port).size() >= 2;
    if (!Waiting.holdsWithin(TIMEOUT, () -> listens.holds() || !browser.isAlive())
        || !listens.holds()) {
      throw new IOException("the browser did not start:\n" + browser.log());
    }
    socket =
        http.newWebSocketBuilder()
            .buildAsync(pageAddress(Files.readAllLines(port).getFirst()), new Listener())
            .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private URI pageAddress(String port) throws Exception {
    return Waiting.awaitValue(
        TIMEOUT,
        () -> "a page in the browser",
        () -> {
          var list =
              http.send(
                  HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/json/list"))
                      .build(),
                  HttpResponse.BodyHandlers.ofString());
          for (var target : JsonMapper.shared().readTree(list.body())) {
            if (target.get("type").stringValue().equals("page")) {
              return Optional.of(URI.create(target.get("webSocketDebuggerUrl").stringValue()));
            }
          }
          return Optional.empty();
        });
  }

  /** Opens a browser with an empty profile. */
  static BrowserPage open(Path profile) throws Exception {
    var binary = Chromium.find();
    ClientTools.require("browser", binary.isPresent());
    var browser = Chromium.open(binary.get(), profile, "about:blank");
    try {
      return new BrowserPage(browser, profile);
    } catch (Exception failure) {
      browser.close();
      throw failure;
    }
  }

  private final class Listener implements WebSocket.Listener {
    private final StringBuilder text = new StringBuilder();

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence data, boolean isLast) {
      text.append(data);
      if (isLast) {
        var message = JsonMapper.shared().readTree(text.toString());
        text.setLength(0);
        var request = waiting.remove(message.path("id").asInt(0));
        if (request != null) {
          request.complete(message);
        }
      }
      from.request(1);
      return CompletableFuture.completedStage(null);
    }
  }

  private JsonNode send(String method, Map<String, ?> parameters) throws Exception {
    int id = lastId.incrementAndGet();
    var response = new CompletableFuture<JsonNode>();
    waiting.put(id, response);
    var message = Map.of("id", id, "method", method, "params", parameters);
    socket.sendText(JsonMapper.shared().writeValueAsString(message), true).join();
    return response.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).path("result");
  }

  /** Opens the console and logs in with an access key. */
  void logIn(URI admin, String accessKey, String secretKey) throws Exception {
    go(admin.resolve("/").toString());
    run(
        """
        await fetch('/console/session', {method: 'DELETE', headers: {'x-ninebark-console': '1'}});
        location.hash = '';
        """);
    reload();
    run(
        """
        await type('input[name=name]', '%s');
        await type('input[name=secret]', '%s');
        await click('button', 'Log in');
        await find('header.bar');
        """
            .formatted(accessKey, secretKey));
  }

  /** Navigates to a URL, and waits until its document is loaded. */
  void go(String url) throws Exception {
    load("Page.navigate", Map.of("url", url));
  }

  /** Loads the document again, and waits for it. */
  void reload() throws Exception {
    load("Page.reload", Map.of());
  }

  /**
   * Sends a command that replaces the document. A script that waits in the page would be lost with
   * the old document, and with it the answer.
   */
  private void load(String method, Map<String, ?> parameters) throws Exception {
    var _ = send("Runtime.evaluate", Map.of("expression", "window.isOld = true"));
    var _ = send(method, parameters);
    var isLoaded = Map.of("expression", "!window.isOld && document.readyState === 'complete'");
    Await.await(
        TIMEOUT,
        () -> send("Runtime.evaluate", isLoaded).path("result").path("value").asBoolean(false));
  }

  /**
   * Runs the body of an asynchronous function in the page, and returns what it returns.
   *
   * @throws AssertionError if it throws
   */
  JsonNode run(String script) throws Exception {
    var result =
        send(
            "Runtime.evaluate",
            Map.of(
                "expression",
                "(async () => {" + FUNCTIONS + script + "})()",
                "awaitPromise",
                true,
                "returnByValue",
                true,
                "userGesture",
                true));
    if (result.has("exceptionDetails")) {
      throw new AssertionError(script + "\n" + result.get("exceptionDetails"));
    }
    return result.path("result").path("value");
  }

  /**
   * Chooses files in a file input, as its dialog does. The browser reads them when it needs them.
   */
  void choose(String selector, Path file) throws Exception {
    var input =
        send(
            "Runtime.evaluate", Map.of("expression", "document.querySelector('" + selector + "')"));
    var _ =
        send(
            "DOM.setFileInputFiles",
            Map.of(
                "files",
                List.of(file.toString()),
                "objectId",
                input.get("result").get("objectId").stringValue()));
  }

  /** Gives the page a screen of this size, in pixels. */
  void resize(int width, int height) throws Exception {
    var _ =
        send(
            "Emulation.setDeviceMetricsOverride",
            Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
  }

  /** Writes the visible part of the page, without scroll bars, to a PNG file. */
  void screenshot(Path file) throws Exception {
    run("document.documentElement.style.scrollbarWidth = 'none';");
    var picture = send("Page.captureScreenshot", Map.of());
    Files.write(file, picture.get("data").binaryValue());
  }

  /** Presses and releases Tab, Enter or ArrowRight. */
  void key(String name) throws Exception {
    int code = Map.of("Tab", 9, "Enter", 13, "ArrowRight", 39).get(name);
    var text = name.equals("Enter") ? "\r" : "";
    for (var type : List.of("keyDown", "keyUp")) {
      var _ =
          send(
              "Input.dispatchKeyEvent",
              Map.of("type", type, "key", name, "windowsVirtualKeyCode", code, "text", text));
    }
  }

  /** Presses Tab until an element has the focus. */
  void tabTo(String selector) throws Exception {
    for (int presses = 0; presses < 200; presses++) {
      key("Tab");
      if (run("return document.activeElement.matches(`" + selector + "`);").asBoolean()) {
        return;
      }
    }
    throw new AssertionError("Tab does not reach " + selector);
  }

  /** Forgets all files that the browser has kept, so that the next page is as slow as the first. */
  void clearCache() throws Exception {
    var _ = send("Network.clearBrowserCache", Map.of());
  }

  /** Waits until the console has uploaded all files, and returns the most memory meanwhile. */
  long memoryUntilUploaded(Duration timeout) throws Exception {
    var most = new LongAccumulator(Math::max, 0);
    Await.await(
        timeout,
        () -> {
          most.accumulate(memoryBytes());
          return run("return (await find('.uploads')).innerText.includes('Uploaded');").asBoolean();
        });
    run("await click('.uploads button', 'Close');");
    return most.get();
  }

  /** Returns the memory of all processes of the browser, without files that the system caches. */
  long memoryBytes() {
    return browser.memoryBytes();
  }

  @Override
  public void close() {
    socket.abort();
    browser.close();
    http.close();
  }
}
