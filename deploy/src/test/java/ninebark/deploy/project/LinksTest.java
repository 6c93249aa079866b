package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Links between pages, and the pages that messages name, lead somewhere. */
class LinksTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Path DOCS = ROOT.resolve("deploy/docs");

  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

  /** A relative link or image: its file, and its anchor. */
  private static final Pattern LINK =
      Pattern.compile("(?:]\\(|src=\"|href=\")(?![a-z]+:)([^)#\" ]*)(?:#([^)\"]+))?");

  /** The path of a page, from the root of the source tree or of the installed documentation. */
  private static final Pattern PAGE = Pattern.compile("\\b(?:deploy|bench)/[\\w/-]+\\.md");

  /** The name of a class in Javadoc, without its package. */
  private static final Pattern CLASS =
      Pattern.compile(
          "\\{@(?:code|link|linkplain)[\\s*]+(?:[a-z][a-z\\d]*\\.)*([A-Z]\\w*[a-z]\\w*)");

  @Test
  void relative_links_lead_to_files_and_headings() throws IOException {
    var broken = new ArrayList<String>();
    for (var page : ProjectFiles.endingWith(".md")) {
      for (var link : LINK.matcher(prose(page)).results().toList()) {
        var target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
        boolean namesHeading = link.group(2) != null && target.toString().endsWith(".md");
        if (!Files.exists(target) || (namesHeading && !anchors(target).contains(link.group(2)))) {
          broken.add(ROOT.relativize(page) + ": " + link.group());
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void pages_that_messages_and_packages_name_exist() throws IOException {
    var missing = new ArrayList<String>();
    for (var file : ProjectFiles.endingWith(".java", ".yaml", ".service", ".js", "/ninebark")) {
      var text = Files.readString(file);
      if (text.contains(".md")) {
        PAGE.matcher(text)
            .results()
            .filter(page -> !Files.exists(ROOT.resolve(page.group())))
            .forEach(page -> missing.add(ROOT.relativize(file) + ": " + page.group()));
      }
    }
    assertThat(missing).isEmpty();
  }

  /** The package comments are the map of the code, and the compiler does not check them. */
  @Test
  void classes_that_package_comments_name_exist() throws IOException {
    var sources =
        ProjectFiles.endingWith(".java").stream()
            .map(Path::getFileName)
            .collect(Collectors.toSet());
    var named = new ArrayList<String>();
    for (var comment : ProjectFiles.endingWith("/package-info.java")) {
      CLASS.matcher(Files.readString(comment)).results().forEach(name -> named.add(name.group(1)));
    }
    assertThat(named)
        .isNotEmpty()
        .filteredOn(name -> !sources.contains(Path.of(name + ".java")))
        .as("classes that a package-info.java names, but that do not exist")
        .isEmpty();
  }

  @Test
  void the_index_lists_each_page_for_users() throws IOException {
    var index = DOCS.resolve("README.md");
    try (var files = Files.walk(DOCS)) {
      assertThat(Files.readString(index))
          .contains(
              files
                  .filter(file -> file.toString().endsWith(".md") && !file.equals(index))
                  .map(page -> "(" + DOCS.relativize(page) + ")")
                  .toList());
    }
  }

  @Test
  void each_page_for_users_begins_with_its_title() throws IOException {
    var pages = ProjectFiles.endingWith(".md").stream().filter(page -> page.startsWith(DOCS));
    assertThat(pages).isNotEmpty().allSatisfy(page -> assertThat(page).content().startsWith("# "));
  }

  private static String prose(Path page) throws IOException {
    return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
  }

  /** Returns the anchors that Git hosts derive from the headings of a page. */
  private static List<String> anchors(Path page) throws IOException {
    return HEADING
        .matcher(prose(page))
        .results()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\p{L}\\d _-]", "").replace(' ', '-'))
        .toList();
  }
}
