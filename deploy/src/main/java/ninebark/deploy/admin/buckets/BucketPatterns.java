package ninebark.deploy.admin.buckets;

import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;

/** The option that selects the buckets of a command. */
public final class BucketPatterns {
  @Option(
      names = "--buckets",
      paramLabel = "PATTERNS",
      split = ",",
      description = "Only these buckets, for example 'photos,log-*' (default: all).")
  private List<String> patterns = List.of("*");

  /** Returns true if the option is absent. */
  public boolean areAll() {
    return patterns.equals(List.of("*"));
  }

  /** Returns true if the option has this name, and not only a pattern that matches it. */
  public boolean isNamed(String bucket) {
    return patterns.contains(bucket);
  }

  /** Returns the names that match; empty if none does. */
  public List<String> select(List<String> names) {
    var matchers =
        patterns.stream()
            .map(pattern -> FileSystems.getDefault().getPathMatcher("glob:" + pattern))
            .toList();
    return names.stream()
        .filter(name -> matchers.stream().anyMatch(each -> each.matches(Path.of(name))))
        .toList();
  }

  @Override
  public String toString() {
    return String.join(",", patterns);
  }
}
