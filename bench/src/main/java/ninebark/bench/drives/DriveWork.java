package ninebark.bench.drives;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The counters of all modelled drives at one time, or their growth between two times. */
record DriveWork(double seconds, List<Counters> drives) {
  /** The counters of one drive. */
  record Counters(long seeks, long flushes, long readBytes, long writtenBytes, double busySeconds) {
    /** Parses a line such as {@code seeks 2 flushes 1 read 512 written 512 busy 0.016}. */
    static Counters parse(String line) {
      var words = line.strip().split(" ", -1);
      return new Counters(
          Long.parseLong(words[1]),
          Long.parseLong(words[3]),
          Long.parseLong(words[5]),
          Long.parseLong(words[7]),
          Double.parseDouble(words[9]));
    }

    /** Parses the file {@code stat} of a block device, which counts no seeks. */
    static Counters ofLinux(String line) {
      var fields = Stream.of(line.strip().split(" +", -1)).mapToLong(Long::parseLong).toArray();
      return new Counters(0, fields[15], fields[2] * 512, fields[6] * 512, fields[9] / 1e3);
    }

    private Counters since(Counters start) {
      return new Counters(
          seeks - start.seeks,
          flushes - start.flushes,
          readBytes - start.readBytes,
          writtenBytes - start.writtenBytes,
          busySeconds - start.busySeconds);
    }
  }

  DriveWork since(DriveWork start) {
    return new DriveWork(
        seconds - start.seconds,
        IntStream.range(0, drives.size())
            .mapToObj(i -> drives.get(i).since(start.drives.get(i)))
            .toList());
  }

  long seeks() {
    return drives.stream().mapToLong(Counters::seeks).sum();
  }

  long flushes() {
    return drives.stream().mapToLong(Counters::flushes).sum();
  }

  long readBytes() {
    return drives.stream().mapToLong(Counters::readBytes).sum();
  }

  long writtenBytes() {
    return drives.stream().mapToLong(Counters::writtenBytes).sum();
  }

  long bytes() {
    return readBytes() + writtenBytes();
  }

  double busySeconds() {
    return drives.stream().mapToDouble(Counters::busySeconds).sum();
  }

  /** Describes the cost of each of the requests that caused this work. */
  String perRequest(int count, long objectBytes) {
    return String.format(
        Locale.ROOT,
        "**%.1f ms**, %.1f seeks, %.1f flushes; %.0f MB/s",
        busySeconds() * 1e3 / count,
        seeks() / (double) count,
        flushes() / (double) count,
        count * objectBytes / 1e6 / seconds);
  }

  /** Describes a rebuild by the clock, by the time of its busiest drive and by CPU time. */
  String asRebuild(long rebuiltBytes, Duration cpuTime) {
    double busiest = drives.stream().mapToDouble(Counters::busySeconds).max().orElseThrow();
    return String.format(
        Locale.ROOT,
        "**%.0f MB/s** by the clock; the busiest drive is %.0f %% busy; %.1f CPU s per GB",
        rebuiltBytes / 1e6 / seconds,
        100 * busiest / seconds,
        (double) cpuTime.toNanos() / rebuiltBytes);
  }
}
