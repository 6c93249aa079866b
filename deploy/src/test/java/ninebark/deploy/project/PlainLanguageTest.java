package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Comments, messages and documents use the terms of ARCHITECTURE.md, so that a storage engineer
 * understands them at first reading.
 */
public class PlainLanguageTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  /** Words that were used here for things that have a common name, with that name. */
  private static final List<String> PRIVATE_WORDS =
      List.of(
          "patrol\\w*", // scrub
          "roll ?call\\w*", // light scrub
          "census\\w*", // consistency check
          "fence[ds]?", // GC watermark
          "births?(?! and death|-death)|born", // creation time, created
          "stand-ins?|stands? in for|stood in", // handoff disk
          "levell(?:ed|er|ing)", // rebalancing
          "anew|(?:make|made|makes|making) (?:\\w+ )?again|mend(?:s|ed|ing)?", // repair, rewrite
          "(?:brought|bring|brings) home", // moved back
          "(?:on|off) duty", // background leader
          "verdicts?|judge[ds]?|judging|judgements?", // decision, evaluate
          "whereabouts|retell\\w*", // relocation, replay
          "(?:no|some|any|every)body(?:'s)?|who(?:m)?ever", // say which client, process or disk
          "tells?|told|telling", // return, report, log
          "reckon\\w*|by and by|behind the scenes|in vain|patience");

  private static final Pattern WORDS =
      Pattern.compile(
          "\\b(?:" + String.join("|", PRIVATE_WORDS) + ")\\b", Pattern.CASE_INSENSITIVE);

  /** Paraphrases of the field's terms in Java code, and pronouns that replace their nouns. */
  private static final Pattern PARAPHRASES =
      Pattern.compile(
          String.join(
              "|",
              "\\b(?:another|this|the other) one\\b(?!-)",
              "\\bthat one(?=[.,;:\"]|$)|(?:[.,;] |\\b(?:in|of|for|to|until|with) )that one\\b",
              "\\bno harm\\b", // idempotent, safe
              "\\brepeat(?:ed|ing it)\\b[^.]{0,40}\\bchanges nothing", // idempotent
              "\\b(?:request|command|attempt|failure)s? (?:is|are) repeated", // retried
              "\\bbookmark", // cursor
              "\\blater change (?:of each \\w+ )?wins", // last writer wins
              "\\bfirst partition", // root partition
              "\\bpartitions?,? (?:that |which )?ha(?:s|ve) ended|\\bended partition", // merged
              // away
              "\\badmin page"), // endpoint
          Pattern.CASE_INSENSITIVE);

  private static final Pattern PARAPHRASING_CLASS =
      Pattern.compile(".*/(?:Copied\\w+|admin/.*Pages|RefusedException)\\.java");

  private static final Pattern LINE_BREAK = Pattern.compile("\\s*\\n\\s*\\*?\\s*");

  private static final Pattern SLEEP_OR_STACK_TRACE =
      Pattern.compile("(?:\\.|::)(?:sleep|parkNanos|getStackTrace|getAllStackTraces)\\b");

  /** The simulation has virtual time. The abusive clients run without the fixtures. */
  private static final Pattern MAY_SLEEP =
      Pattern.compile(".*/(?:simulation/.*|Pace|AbusiveClients)\\.java");

  /** A comment of a declaration names the thing, or says what it does. */
  private static final Pattern OPENING =
      Pattern.compile("/\\*\\*\\s*(?:\\*\\s*)?(?:What|Who|Whose|Whether|Of|How|Where|When)\\b");

  /** Comments and strings of Java sources; code between them is not prose. */
  private static final Pattern PROSE =
      Pattern.compile(
          "//[^\\n"
              + "]*+|/\\*.*?\\*/|\"\"\".*?\"\"\"|\"(?:\\\\.|[^\"\\\\\\n"
              + "])*+\"|'(?:\\\\.|[^'\\\\\\n"
              + "])'",
          Pattern.DOTALL);

  private static final Pattern TEST_METHOD =
      Pattern.compile(
          "@(?:Test|Property|ParameterizedTest|TestFactory)\\b[^{;]*?\\s(\\w+)\\([^)]*\\)[^{;]*\\{");

  @Test
  void comments_and_messages_use_common_terms() throws IOException {
    var found = new ArrayList<String>();
    for (var file : files(".java")) {
      if (file.endsWith("PlainLanguageTest.java")) {
        continue;
      }
      var text = Files.readString(file);
      var prose = PROSE.matcher(text);
      while (prose.find()) {
        if (prose.group().startsWith("\"") && !prose.group().contains(" ")) {
          continue; // A name or a value, not a sentence.
        }
        // Names of code are checked by the compiler; they may be S3's own words.
        var words = prose.group().replaceAll("\\{@\\w+ [^}]*}", "");
        report(found, file, text, prose.start(), WORDS, words);
        report(found, file, text, prose.start(), OPENING, words);
        report(
            found,
            file,
            text,
            prose.start(),
            PARAPHRASES,
            LINE_BREAK.matcher(words).replaceAll(" "));
      }
      if (PARAPHRASING_CLASS.matcher("/" + ROOT.relativize(file)).matches()) {
        found.add(ROOT.relativize(file) + ": its name");
      }
    }
    assertThat(found).isEmpty();
  }

  @Test
  void documents_and_the_configuration_use_common_terms() throws IOException {
    var found = new ArrayList<String>();
    for (var file : files(".md", ".yaml")) {
      var text = Files.readString(file);
      report(found, file, text, 0, WORDS, text.replaceAll("`[^`\\n]*`", ""));
    }
    assertThat(found).isEmpty();
  }

  @Test
  void tests_are_named_as_sentences_with_underscores() throws IOException {
    var found = new ArrayList<String>();
    for (var file : files(".java")) {
      var methods = TEST_METHOD.matcher(Files.readString(file));
      while (methods.find()) {
        if (methods.group(1).chars().anyMatch(Character::isUpperCase)
            || PARAPHRASES.matcher(methods.group(1).replace('_', ' ')).find()) {
          found.add(ROOT.relativize(file) + ": " + methods.group(1));
        }
      }
    }
    assertThat(found).isEmpty();
  }

  @Test
  void tests_neither_sleep_nor_read_stack_traces() throws IOException {
    var found = new ArrayList<String>();
    for (var file : files(".java")) {
      var name = "/" + ROOT.relativize(file);
      if (name.contains("/src/test/") && !MAY_SLEEP.matcher(name).matches()) {
        var text = Files.readString(file);
        SLEEP_OR_STACK_TRACE
            .matcher(text)
            .results()
            .forEach(
                hit -> report(found, file, text, hit.start(), SLEEP_OR_STACK_TRACE, hit.group()));
      }
    }
    assertThat(found).as("await a condition with Waiting, or set a pace with Pace").isEmpty();
  }

  private static void report(
      List<String> found, Path file, String text, int start, Pattern pattern, String words) {
    var hit = pattern.matcher(words);
    if (hit.find()) {
      long line = text.substring(0, start).chars().filter(c -> c == '\n').count() + 1;
      found.add(ROOT.relativize(file) + ":" + line + ": " + hit.group().strip());
    }
  }

  public static List<Path> files(String... endings) throws IOException {
    var found = new ArrayList<Path>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            var name = folder.getFileName().toString();
            boolean isOurs =
                folder.equals(ROOT) || !(name.equals("target") || name.startsWith("."));
            return isOurs ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            for (var ending : endings) {
              if (file.toString().endsWith(ending)) {
                found.add(file);
              }
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return found;
  }
}
