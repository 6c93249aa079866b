package ninebark.storagenode.text;

/**
 * Words about a problem, together with the facts that code must not derive from these words.
 *
 * @param key identifies the problem whatever its figures and its wording are. Open alerts store it
 * @param text the words for an administrator
 * @param publicText the words without errors, names of objects and URLs, which may leave the store
 */
public record Phrase(String key, String text, String publicText) {
  /** Returns a phrase all of whose words may leave the store. */
  public static Phrase of(String key, String publicText) {
    return new Phrase(key, publicText, publicText);
  }

  /** Appends words that only an administrator may read. */
  public Phrase withDetail(String detail) {
    return new Phrase(key, text + detail, publicText);
  }

  @Override
  public String toString() {
    return text;
  }
}
