package ninebark.deploy.console;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import ninebark.deploy.fixture.BrowserPage;

/**
 * Checks the accessibility of a view of the console. With {@code -Dninebark.views=true}, it also
 * writes two pictures of each view to {@code deploy/target/views}: a wide and light one, and a
 * narrow and dark one.
 */
final class ViewCheck {
  private static final String AXE = "/META-INF/resources/webjars/axe-core/4.6.3/axe.min.js";

  private ViewCheck() {}

  static List<String> faults(BrowserPage page) throws Exception {
    if (Boolean.getBoolean("ninebark.views")) {
      var folder = Files.createDirectories(Path.of("target/views"));
      long number = System.currentTimeMillis();
      page.prefer("dark");
      page.resize(390, 800);
      page.screenshot(folder.resolve(number + "-narrow.png"));
      page.prefer("light");
      page.resize(1100, 800);
      page.screenshot(folder.resolve(number + "-wide.png"));
    }
    if (page.run("return !window.axe;").asBoolean()) {
      try (var script = ViewCheck.class.getResourceAsStream(AXE)) {
        page.run(new String(script.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    var faults = new ArrayList<String>();
    // This version of axe would take a dialog's button for the background of the text that it
    // covers.
    var script =
        """
        const others = await axe.run({rules: {'color-contrast': {enabled: false}}});
        const contrast = await axe.run(document.querySelector(':modal') ?? document, {runOnly: ['color-contrast']});
        return [...others.violations, ...contrast.violations];
        """;
    for (var fault : page.run(script)) {
      faults.add(fault.get("help") + ": " + fault.get("nodes").get(0));
    }
    return faults;
  }
}
