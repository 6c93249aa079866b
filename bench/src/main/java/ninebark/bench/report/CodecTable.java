package ninebark.bench.report;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.DoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.bench.report.CodecReport.Setting;
import ninebark.bench.report.CodecReport.Speed;
import ninebark.bench.report.CodecReport.Status;
import ninebark.storagenode.units.ByteSize;

/** A {@link CodecReport} as tables: for the terminal, the page and LaTeX, and as CSV. */
public final class CodecTable {
  private static final int TEXT_COLUMNS = 100;

  /** Columns before this column contain names, the others numbers. */
  private static final int NAME_COLUMNS = 2;

  private static final long USUAL_RANGE_BYTES = 4096;

  /** New columns go to the end, because scripts may count them. */
  private static final String CSV_HEADER =
      "coder,scheme,operation,shard_bytes,cache,threads,bytes_per_second,least,most,counted,"
          + "repair_traffic,overhead,nines,repair_traffic_all_positions,cross_az_traffic,reads,"
          + "sub_packetization,patterns_decoded,origin,noisy,k,survives,update_reads,update_writes,"
          + "lost,decodable,decodable_least,decodable_most,loss_traffic,loss_traffic_least,"
          + "loss_traffic_most,loss_cross_az,loss_cross_az_least,loss_cross_az_most";

  private CodecTable() {}

  /**
   * A table whose first row is its header.
   *
   * @param name that of its file
   * @param textColumns the number of columns before those with numbers
   */
  record Table(String name, String title, List<List<String>> rows, int textColumns) {}

  /** Returns the speeds of each shard size, cache and number of threads, and then the codes. */
  static List<Table> tables(CodecReport report) {
    var tables = new ArrayList<Table>();
    report.settings().stream()
        .map(setting -> setting.withOperation(""))
        .distinct()
        .forEach(setting -> tables.add(speeds(report, setting)));
    if (report.hasLosses()) {
      tables.add(losses(report));
    }
    if (!report.codes().isEmpty()) {
      tables.add(new Table("costs", "Storage, and the repair of one shard", costs(report), 1));
      tables.add(requests(report));
      tables.add(new Table("durability", "Durability", durability(report), 4));
    }
    return tables;
  }

  private static Table speeds(CodecReport report, Setting shared) {
    var columns =
        report.operations().keySet().stream()
            .map(shared::withOperation)
            .filter(report.settings()::contains)
            .toList();
    var rows = new ArrayList<List<String>>();
    rows.add(line("code", "coder", columns.stream().map(Setting::operation)));
    for (var row : report.rows()) {
      if (row.status() == Status.FAILED
          || columns.stream().anyMatch(it -> row.speed(it).isPresent())) {
        var cells =
            columns.stream()
                .map(it -> row.status() == Status.FAILED ? "FAILED" : cell(row.speed(it)));
        rows.add(line(row.code(), row.coder(), cells));
      }
    }
    var copy = report.memoryCopyAt(shared).map(it -> "; memory copy " + cell(Optional.of(it)));
    return new Table(
        "speed " + shared.size() + " " + shared.conditions(),
        "GB/s with shards of %s, %s%s"
            .formatted(
                shared.size(),
                shared.conditions(),
                copy.orElse("").replaceAll(" +", " ").stripTrailing()),
        rows,
        NAME_COLUMNS);
  }

  private static Table losses(CodecReport report) {
    var usual = report.usualSetting();
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("code", "overhead", "lost", "% decode", "shards read", "between AZs", "GB/s"));
    for (var row : report.correctRows()) {
      var figures = row.figures().orElseThrow();
      for (var loss : figures.losses()) {
        var setting = usual.map(it -> it.withOperation(LossFigures.operation(loss.lost())));
        int decimals =
            loss.isPattern() ? 2 : figures.decimalsOfPercent(Integer.parseInt(loss.lost()));
        rows.add(
            List.of(
                row.label(),
                twoDecimals((double) figures.repairs().size() / figures.k()),
                loss.lost(),
                loss.knownShare().map(it -> share(it, decimals)).orElse("unknown"),
                loss.knownTraffic().map(it -> traffic(it, loss)).orElse("-"),
                loss.knownCrossAzTraffic().map(it -> traffic(it, loss)).orElse("-"),
                cell(setting.flatMap(row::speed))));
      }
    }
    if (usual.isEmpty()) {
      rows.replaceAll(row -> row.subList(0, row.size() - 1));
    }
    var speed =
        usual.map(it -> ", and its speed with shards of " + it.size() + ", " + it.conditions());
    return new Table("losses", "The traffic of a repair in shards" + speed.orElse(""), rows, 1);
  }

  private static String share(MeasuredValue share, int exactDecimals) {
    return share.isExact()
        ? percent(share.value(), exactDecimals, RoundingMode.FLOOR)
        : "%s (%s to %s)"
            .formatted(
                percent(share.value(), 2, RoundingMode.FLOOR),
                percent(share.least(), 2, RoundingMode.FLOOR),
                percent(share.most(), 2, RoundingMode.CEILING));
  }

  /** A share is rounded down, so that it never promises all patterns. */
  static String percent(double share, int decimals, RoundingMode rounding) {
    return BigDecimal.valueOf(share).movePointRight(2).setScale(decimals, rounding).toPlainString();
  }

  private static String traffic(MeasuredValue traffic, LossFigures loss) {
    var mean = twoDecimals(traffic.value());
    return loss.basis() == LossFigures.Basis.SAMPLE
        ? mean + " +-" + twoDecimals(traffic.most() - traffic.value())
        : mean;
  }

  private static long rangeBytes(CodecReport report) {
    var timed = report.settings().stream().filter(it -> it.operation().equals("range"));
    return timed.findFirst().map(Setting::shardBytes).orElse(USUAL_RANGE_BYTES);
  }

  private static Table requests(CodecReport report) {
    long shard =
        report
            .usualSetting()
            .filter(it -> !it.operation().equals("range"))
            .map(Setting::shardBytes)
            .orElse(CodecReport.USUAL_SHARD_BYTES);
    long range = Math.min(shard, rangeBytes(report));
    DoubleFunction<String> kib = bytes -> CodecReport.significant(bytes / 1024);
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("code", "degraded read", "update reads", "update writes"));
    for (var code : report.codes()) {
      var figures = code.figures();
      rows.add(
          List.of(
              code.label(),
              kib.apply(figures.degradedReadBytes(range, shard)),
              figures.updateReads().map(it -> kib.apply(it * shard)).orElse("-"),
              figures.updateWrites().map(it -> kib.apply(it * shard)).orElse("-")));
    }
    var title =
        "KiB for a degraded read of %s, and for the update of a shard of %s"
            .formatted(new ByteSize(range), new ByteSize(shard));
    return new Table("requests", title, rows, 1);
  }

  private static List<String> line(String first, String second, Stream<String> cells) {
    return Stream.concat(Stream.of(first, second), cells).toList();
  }

  private static String cell(Optional<Speed> speed) {
    return speed
        .map(it -> "%s %7s".formatted(it.gigabytes(), it.error() + (it.isNoisy() ? "" : " ")))
        .orElse("-");
  }

  public static String text(CodecReport report) {
    var text = new StringBuilder(report.machineLine()).append("\n\n");
    for (var table : tables(report)) {
      text.append(table.title)
          .append('\n')
          .append(aligned(table.rows, table.textColumns))
          .append('\n');
    }
    var terms = new ArrayList<List<String>>();
    report.coders().forEach((name, description) -> terms.add(List.of(name, description)));
    report.operations().forEach((name, explanation) -> terms.add(List.of(name, explanation)));
    text.append(aligned(terms, 2)).append('\n');
    report
        .notes()
        .forEach(note -> text.append(note.replaceAll("(.{1," + TEXT_COLUMNS + "})( |$)", "$1\n")));
    text.append("\nTo repeat this run\n");
    report.origin().forEach((name, value) -> text.append("  %s: %s\n".formatted(name, value)));
    report.problems().forEach(problem -> text.append("\nFAILED ").append(problem).append('\n'));
    return text.toString().replace(" \n", "\n");
  }

  /** Returns a header, and a line for each code with the costs of storage and repair. */
  private static List<List<String>> costs(CodecReport report) {
    var lines = new ArrayList<List<String>>();
    lines.add(
        List.of(
            "code",
            "overhead",
            "repair traffic",
            "of data shards",
            "between AZs",
            "separate reads",
            "sub-chunks"));
    for (var code : report.codes()) {
      var figures = code.figures();
      lines.add(
          List.of(
              code.label(),
              twoDecimals(code.scheme().overhead()),
              twoDecimals(figures.traffic()),
              twoDecimals(figures.dataTraffic()),
              twoDecimals(figures.crossAzTraffic()),
              String.format(Locale.ROOT, "%.1f", figures.reads()),
              String.valueOf(figures.subPacketization())));
    }
    return lines;
  }

  /** Returns a header, and a line for each code with its nines and their basis. */
  private static List<List<String>> durability(CodecReport report) {
    var lines = new ArrayList<List<String>>();
    lines.add(List.of("code", "survives", "nines", "patterns decoded"));
    for (var code : report.codes()) {
      var figures = code.figures();
      lines.add(
          List.of(
              code.label(),
              figures.survives(),
              "%4s%s".formatted(figures.roundedNines(), figures.ninesRemark()),
              figures.evidence().toString()));
    }
    return lines;
  }

  static String twoDecimals(double value) {
    return String.format(Locale.ROOT, "%.2f", value);
  }

  /** Aligns the first columns to the left, and all others to the right. */
  static String aligned(List<List<String>> rows, int leftColumns) {
    var text = new StringBuilder();
    for (var row : rows) {
      var line = new StringBuilder();
      for (int c = 0; c < row.size(); c++) {
        int column = c;
        int width = rows.stream().mapToInt(it -> it.get(column).length()).max().orElse(0);
        var padding = " ".repeat(width - row.get(c).length());
        line.append("  ").append(c < leftColumns ? row.get(c) + padding : padding + row.get(c));
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }

  /** Returns a line for each speed, for each chosen loss without a speed, or else for each code. */
  static String csv(CodecReport report) {
    var lines = new ArrayList<Map<String, Object>>();
    for (var scheme : report.schemes()) {
      for (var row : report.rowsOf(scheme)) {
        var losses = new LinkedHashMap<String, LossFigures>();
        row.figures()
            .orElseThrow()
            .losses()
            .forEach(it -> losses.put(LossFigures.operation(it.lost()), it));
        for (var speed : row.speeds()) {
          var operation = speed.setting().operation();
          var line = cells(scheme, row, operation);
          addSpeed(line, speed, report.operations().get(operation).replaceFirst(".*counts ", ""));
          Optional.ofNullable(losses.get(operation)).ifPresent(it -> addLoss(line, it));
          lines.add(line);
        }
        if (!report.isTimed() && losses.isEmpty()) {
          lines.add(cells(scheme, row, ""));
        }
        row.speeds().forEach(speed -> losses.remove(speed.setting().operation()));
        losses.forEach((operation, loss) -> {
          lines.add(cells(scheme, row, operation));
          addLoss(lines.getLast(), loss);
        });
      }
    }
    for (var speed : report.memoryCopy()) {
      lines.add(new HashMap<>(Map.of("coder", "memory copy", "operation", "copy")));
      addSpeed(lines.getLast(), speed, "copied bytes");
    }
    // In each line, so that the file stays a plain table, and any selection of lines keeps it.
    var origin = origin(report, "; ");
    var text = new StringBuilder(CSV_HEADER).append('\n');
    for (var line : lines) {
      line.put("origin", origin);
      text.append(
          Stream.of(CSV_HEADER.split(",", -1))
              .map(column -> line.getOrDefault(column, ""))
              .map(it -> it instanceof Double number ? decimal(number) : it.toString())
              .map(it -> it.matches("[^,\"\n]*") ? it : '"' + it.replace("\"", "\"\"") + '"')
              .collect(Collectors.joining(",", "", "\n")));
    }
    return text.toString();
  }

  private static Map<String, Object> cells(
      CodecReport.Scheme scheme, CodecReport.Row row, String operation) {
    var code = row.figures().orElseThrow();
    var line = new HashMap<String, Object>();
    line.put("coder", row.coder());
    line.put("scheme", row.scheme());
    line.put("operation", operation);
    line.put("repair_traffic", code.dataTraffic());
    line.put("overhead", scheme.overhead());
    line.put("nines", code.roundedNines());
    line.put("repair_traffic_all_positions", code.traffic());
    line.put("cross_az_traffic", code.crossAzTraffic());
    line.put("reads", code.reads());
    line.put("sub_packetization", code.subPacketization());
    line.put("patterns_decoded", code.evidence());
    line.put("k", code.k());
    line.put("survives", code.survives());
    code.updateReads().ifPresent(it -> line.put("update_reads", it));
    code.updateWrites().ifPresent(it -> line.put("update_writes", it));
    return line;
  }

  private static void addSpeed(Map<String, Object> line, Speed speed, String counted) {
    line.put("shard_bytes", speed.setting().shardBytes());
    line.put("cache", speed.setting().cache());
    line.put("threads", speed.setting().threads());
    line.put("bytes_per_second", Math.round(speed.bytesPerSecond()));
    line.put("least", Math.round(speed.least()));
    line.put("most", Math.round(speed.most()));
    line.put("counted", counted);
    line.put("noisy", speed.isNoisy());
  }

  private static void addLoss(Map<String, Object> line, LossFigures loss) {
    line.put("lost", loss.lost());
    // With all digits, because the share of a wide code may differ from 1 only in the sixth.
    Map.of(
            "decodable",
            loss.knownShare(),
            "loss_traffic",
            loss.knownTraffic(),
            "loss_cross_az",
            loss.knownCrossAzTraffic())
        .forEach((column, figure) ->
            figure.ifPresent(it -> {
              line.put(column, String.valueOf(it.value()));
              line.put(column + "_least", String.valueOf(it.least()));
              line.put(column + "_most", String.valueOf(it.most()));
            }));
  }

  static String origin(CodecReport report, String separator) {
    return report.origin().entrySet().stream()
        .map(it -> it.getKey() + ": " + it.getValue())
        .collect(Collectors.joining(separator));
  }

  private static String decimal(double value) {
    return String.format(Locale.ROOT, "%.4f", value);
  }
}
