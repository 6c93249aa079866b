package ninebark.deploy.setup.text;

import com.google.re2j.Pattern;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;

/** A table of text. Columns of numbers are aligned to the right, all others to the left. */
public final class Table {
  private static final Pattern ADDRESS = Pattern.compile("\\d+\\.\\d+\\.\\d+\\.\\d+");

  private final List<List<String>> rows = new ArrayList<>();

  public Table(String... header) {
    rows.add(List.of(header));
  }

  public void row(Object... cells) {
    rows.add(Arrays.stream(cells).map(Table::text).toList());
  }

  private static String text(Object cell) {
    return switch (cell) {
      case Instant at -> at.truncatedTo(ChronoUnit.SECONDS).toString();
      case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      default -> Terminal.printable(cell.toString());
    };
  }

  public String text() {
    int columns = rows.getFirst().size();
    int[] widths = new int[columns];
    var isNumber = new boolean[columns];
    for (int c = 0; c < columns; c++) {
      int column = c;
      widths[c] = rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
      isNumber[c] = c > 0 && rows.stream().skip(1).allMatch(row -> isNumber(row.get(column)));
    }
    var text = new StringBuilder();
    for (int r = 0; r < rows.size(); r++) {
      var line = new StringJoiner("  ");
      for (int c = 0; c < columns; c++) {
        var cell = rows.get(r).get(c);
        var padding = " ".repeat(widths[c] - cell.length());
        line.add(isNumber[c] ? padding + cell : cell + padding);
      }
      text.append(line.toString().stripTrailing()).append('\n');
      if (r == 0) {
        var rules = Arrays.stream(widths).mapToObj("-"::repeat).toList();
        text.append(String.join("  ", rules)).append('\n');
      }
    }
    return text.toString();
  }

  private static boolean isNumber(String cell) {
    return cell.isEmpty()
        || cell.equals("-")
        || (Character.isDigit(cell.charAt(0)) && !ADDRESS.matcher(cell).lookingAt());
  }
}
