package ninebark.deploy.status;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import ninebark.storagenode.text.Phrase;

/**
 * The words of one kind of finding, and the roles of the values that are filled into them.
 *
 * <p>Each pair of braces takes a value, and contains an example. Only the roles decide which values
 * identify a finding and which are private, so no change of the words can affect that. Two kinds of
 * brackets keep the shorter forms of a sentence readable: alerts omit the words in square brackets,
 * and their headlines also omit those in angle brackets, which would be wrong in an all-clear.
 *
 * @param roles one for each pair of braces in {@code what}. All values of the remedy are public
 */
record Wording(String what, String remedy, List<Role> roles) {
  private static final Pattern HOLE = Pattern.compile("\\{([^}]*)}");

  /**
   * What alerts do with a value. Of a {@link Phrase}, they use only the key and the public text.
   */
  enum Role {
    /** Tells this finding from others of its kind, and stays the same while the problem lasts. */
    SUBJECT,
    /** Is shown in alerts, and may change while the problem lasts, as an amount does. */
    PUBLIC,
    /** Never leaves the store, because it may quote an error that names an object or a URL. */
    PRIVATE
  }

  /** Returns the words in the braces. */
  List<String> examples() {
    var examples = new ArrayList<String>();
    var hole = HOLE.matcher(what + remedy);
    while (hole.find()) {
      examples.add(hole.group(1));
    }
    return examples;
  }

  Finding finding(Finding.Level level, String kind, List<Object> values) {
    if (values.size() != examples().size()) {
      throw new IllegalArgumentException(kind + ": found " + values.size() + " values");
    }
    var keys = new ArrayList<String>();
    var disk = "";
    for (int at = 0; at < roles.size(); at++) {
      if (roles.get(at) == Role.SUBJECT) {
        keys.add(phrase(values.get(at)).key());
        disk = values.get(at) instanceof DiskSubject name ? name.inCommands() : disk;
      }
    }
    IntFunction<String> publicValue =
        at -> roles.get(at) == Role.PRIVATE ? "" : phrase(values.get(at)).publicText();
    return new Finding(
        level,
        fill(what, "", at -> values.get(at).toString()),
        fill(remedy, "", at -> values.get(roles.size() + at).toString()),
        kind,
        roles.isEmpty() ? "" : values.getFirst().toString(),
        new Finding.ForAlerts(
            String.join(", ", keys),
            disk,
            fill(what, "[", publicValue),
            fill(what, "[<", publicValue)));
  }

  private static Phrase phrase(Object value) {
    return switch (value) {
      case Phrase phrase -> phrase;
      case DiskSubject disk -> Phrase.of(disk.key(), disk.text());
      default -> Phrase.of(value.toString(), value.toString());
    };
  }

  /**
   * @param omitted the opening brackets whose words are left out
   */
  private static String fill(String template, String omitted, IntFunction<String> values) {
    var text = new StringBuilder();
    boolean isShown = true;
    int next = 0;
    int at = 0;
    while (at < template.length()) {
      char letter = template.charAt(at);
      if (letter == '{') {
        text.append(isShown ? values.apply(next) : "");
        next++;
        at = template.indexOf('}', at);
      } else if ("[]<>".indexOf(letter) >= 0) {
        isShown = omitted.indexOf(letter) < 0;
      } else if (isShown) {
        text.append(letter);
      }
      at++;
    }
    return text.toString();
  }
}
