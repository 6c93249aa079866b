package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.durability.DurabilityCommand;
import ninebark.deploy.fixture.BrowserPage;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The page of the durability lab from the documents, in a real browser, used as a student does. */
public record LabBrowser(BrowserPage page) implements AutoCloseable {
  static final Path DOCUMENTS = Path.of("lab");
  static final Path FILE = DOCUMENTS.resolve("durability.html");

  /** A number on the page. */
  public record Result(double value, String text) {}

  public static LabBrowser open(Path profile) throws Exception {
    var lab = new LabBrowser(BrowserPage.open(profile));
    lab.page.go(FILE.toAbsolutePath().toUri().toString());
    return lab;
  }

  /** Follows a link to other settings. */
  public void go(String address) throws Exception {
    page.run(
        """
        history.replaceState(null, '', '#' + %s);
        // In contrast to an event, a call reports the errors of the page.
        openAddress();
        """
            .formatted(quoted(address)));
  }

  /** Enters a value in the visible field or menu whose label begins with a text. */
  void set(String label, String value) throws Exception {
    page.run(
        """
        const field = [...document.querySelectorAll('label')]
            .find(one => one.checkVisibility() && one.textContent.startsWith(%s)).control, value = %s;
        field.value = field.options ? [...field.options].find(one => one.text === value).value : value;
        field.dispatchEvent(new Event('change', {bubbles: true}));
        """
            .formatted(quoted(label), quoted(value)));
  }

  /** Chooses the exercise or case whose name begins with a text in the page's menu. */
  public void choose(String name) throws Exception {
    page.run(
        """
        const menu = byId('case'), address = [...menu.options].find(one => one.text.startsWith(%s)).value;
        menu.value = address;
        menu.dispatchEvent(new Event('change'));
        await until(() => location.hash === '#' + addressOf(texts));
        """
            .formatted(quoted(name)));
  }

  /**
   * Clicks on visible buttons, links or labels, each time until the page has followed the link and
   * the simulations have ended.
   */
  public void press(String... texts) throws Exception {
    for (var text : texts) {
      page.run(
          """
          const target = [...document.querySelectorAll('button, a, label')]
              .find(one => one.checkVisibility() && [one.textContent.trim(), one.ariaLabel].includes(%s));
          const followed = target.href && target.href !== location.href && new Promise(done => addEventListener('hashchange', done, {once: true}));
          target.click();
          await followed;
          await until(() => !clockView.until && !document.querySelector('[aria-busy=true]'));
          """
              .formatted(quoted(text)));
    }
  }

  /** Clicks on the bits of the missing shards until they show these digits. */
  void enterBits(String digits) throws Exception {
    page.run(
        """
        document.querySelectorAll(':is(.wanted, .lost) [data-column]').forEach((bit, column) => {
          for (let clicks = 0; clicks < 2 && bit.textContent !== %s[column]; clicks++) bit.click();
        });
        """
            .formatted(quoted(digits)));
  }

  /** Types into the first visible field for notes. */
  void writeNote(String text) throws Exception {
    page.run(
        """
        [...document.querySelectorAll('textarea')].find(one => one.checkVisibility()).focus();
        document.execCommand('insertText', false, %s);
        """
            .formatted(quoted(text)));
  }

  /** Returns all visible notes in one text. */
  String notes() throws Exception {
    return page.run(
            "return [...document.querySelectorAll('textarea')].filter(one => one.checkVisibility()).map(one => one.value).join('');")
        .asString();
  }

  boolean isVisible(String selector) throws Exception {
    return page.run(
            "return [...document.querySelectorAll(%s)].some(one => one.checkVisibility());"
                .formatted(quoted(selector)))
        .asBoolean();
  }

  String text(String id) throws Exception {
    return page.run("return document.getElementById('%s').innerText;".formatted(id)).asString();
  }

  /** Returns the visible results by their names. */
  Map<String, Result> results() throws Exception {
    var results = new LinkedHashMap<String, Result>();
    for (var one :
        page.run(
            """
            return [...document.querySelectorAll(':is(#summary, section:not([hidden])) [data-result]')]
                .map(one => [one.dataset.result, one.dataset.value, one.textContent]);
            """)) {
      var value = one.get(1).asString();
      results.put(
          one.get(0).asString(),
          new Result(
              value.startsWith("over") ? Double.NaN : Double.parseDouble(value),
              one.get(2).asString()));
    }
    return results;
  }

  /** Runs the command that the page shows, with further options, and returns its JSON. */
  JsonNode runCommand(String more) throws Exception {
    var line = text("command") + more + " --json";
    var out = new StringWriter();
    int exitCode =
        TopCommands.line(List.of(DurabilityCommand.class))
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(out))
            .execute(line.substring("ninebark ".length()).replace("'", "").split(" ", -1));
    assertThat(exitCode).as("%s%n%s", line, out).isZero();
    return JsonMapper.shared().readTree(out.toString());
  }

  private static String quoted(String text) {
    return JsonMapper.shared().writeValueAsString(text);
  }

  @Override
  public void close() {
    page.close();
  }
}
