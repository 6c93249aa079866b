package ninebark.deploy.setup.config;

/** The format of the server's log. */
public enum LogFormat {
  /** Lines for people. */
  TEXT,
  /** A JSON object in each line, for log collectors. */
  JSON
}
