package ninebark.gateway.http.message;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * The headers of an HTTP message in their original order. Names are lower case; each char of a
 * value is one byte. Immutable.
 */
public final class Headers {

  public static final Headers EMPTY = new Headers(new String[0], new String[0], 0);

  private final String[] names;
  private final String[] values;
  private final int count;

  private Headers(String[] names, String[] values, int count) {
    this.names = names;
    this.values = values;
    this.count = count;
  }

  public static Builder builder() {
    return new Builder();
  }

  public int count() {
    return count;
  }

  public String name(int index) {
    return names[index];
  }

  public String value(int index) {
    return values[index];
  }

  /**
   * Returns the first value of a header.
   *
   * @param name lower case
   */
  public Optional<String> first(String name) {
    for (int i = 0; i < count; i++) {
      if (names[i].equals(name)) {
        return Optional.of(values[i]);
      }
    }
    return Optional.empty();
  }

  public boolean has(String name) {
    return first(name).isPresent();
  }

  /**
   * Returns all values of a header in order.
   *
   * @param name lower case
   */
  public List<String> all(String name) {
    var found = new ArrayList<String>(1);
    for (int i = 0; i < count; i++) {
      if (names[i].equals(name)) {
        found.add(values[i]);
      }
    }
    return found;
  }

  /** Returns these headers followed by {@code more}. */
  public Headers and(Headers more) {
    if (count == 0 || more.count == 0) {
      return count == 0 ? more : this;
    }
    var allNames = Arrays.copyOf(names, count + more.count);
    var allValues = Arrays.copyOf(values, count + more.count);
    System.arraycopy(more.names, 0, allNames, count, more.count);
    System.arraycopy(more.values, 0, allValues, count, more.count);
    return new Headers(allNames, allValues, count + more.count);
  }

  @Override
  public String toString() {
    var text = new StringBuilder();
    for (int i = 0; i < count; i++) {
      text.append(names[i]).append(": ").append(values[i]).append('\n');
    }
    return text.toString();
  }

  /** Builder of headers. Threads: one. */
  public static final class Builder {
    private String[] names = new String[16];
    private String[] values = new String[16];
    private int count;

    private Builder() {}

    public Builder add(String name, String value) {
      if (count == names.length) {
        names = Arrays.copyOf(names, count * 2);
        values = Arrays.copyOf(values, count * 2);
      }
      names[count] = lower(name);
      values[count++] = value;
      return this;
    }

    public int count() {
      return count;
    }

    public Headers build() {
      return new Headers(names, values, count);
    }

    private static String lower(String name) {
      for (int i = 0; i < name.length(); i++) {
        char c = name.charAt(i);
        if (c >= 'A' && c <= 'Z') {
          return Texts.lowerCase(name);
        }
      }
      return name;
    }
  }

  /** Returns the text of a value, whose chars are bytes: UTF-8, or otherwise Latin-1. */
  public static String text(String value) {
    // Until 0.3.0, metadata from the query of a presigned URL was stored as text.
    return isLatin(value)
        ? PercentCoding.utf8(ByteBuffer.wrap(value.getBytes(StandardCharsets.ISO_8859_1)))
            .orElse(value)
        : value;
  }

  /** Returns a text as a value: with one char for each byte of its UTF-8 form. */
  public static String utf8(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  /** Returns true if each char of a text fits into one byte. */
  public static boolean isLatin(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 255) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns a name as MinIO's documents have it: {@code X-Amz-Meta-Some-Name}, but {@code
   * content-type}.
   */
  public static String minioName(String name) {
    if (!name.startsWith("x-amz-meta-")) {
      return name;
    }
    var letters = name.toCharArray();
    for (int i = 0; i < letters.length; i++) {
      if ((i == 0 || letters[i - 1] == '-') && letters[i] >= 'a' && letters[i] <= 'z') {
        letters[i] = Character.toUpperCase(letters[i]);
      }
    }
    return new String(letters);
  }
}
