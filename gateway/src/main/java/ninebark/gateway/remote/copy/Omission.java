package ninebark.gateway.remote.copy;

import java.util.List;

/**
 * Something that was not copied, except objects.
 *
 * @param what the setting with its bucket
 * @param remedy the command that helps, or what to do
 */
public record Omission(String what, String reason, String remedy) {
  /** Returns a text for people; empty without omissions. */
  public static String text(List<Omission> omissions) {
    var text = new StringBuilder();
    for (var each : omissions) {
      text.append("not copied: %s: %s%n  -> %s%n".formatted(each.what, each.reason, each.remedy));
    }
    return text.toString();
  }
}
