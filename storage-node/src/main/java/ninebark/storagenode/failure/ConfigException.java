package ninebark.storagenode.failure;

import java.util.List;

/** An invalid configuration, with all problems that were found. */
public final class ConfigException extends Exception {
  private static final long serialVersionUID = 1;

  public ConfigException(String source, List<String> problems) {
    super(source + ": found problems:\n  " + String.join("\n  ", problems));
  }
}
