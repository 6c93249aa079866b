package ninebark.gateway.protocol.form;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.protocol.request.HeaderText;
import ninebark.storagenode.text.Texts;

/**
 * A browser's upload form, read up to the start of its file. Field names are lower case, because
 * their case is ignored. Threads: one.
 */
public final class PostForm {
  /** Maximum size of all names and values before the file; S3's limit. */
  public static final int MAX_FIELD_BYTES = 20 * 1024;

  /** Maximum size of the ignored content after the file. */
  private static final int MAX_TAIL_BYTES = 64 * 1024;

  private static final String FILE = "file";
  private static final String FILE_NAME = "${filename}";

  /** Fields that correspond to headers of PutObject. */
  private static final Set<String> HEADERS =
      Set.of(
          "cache-control",
          "content-type",
          "content-disposition",
          "content-encoding",
          "content-language",
          "content-md5",
          "expires",
          "if-match",
          "if-none-match");

  private static final Set<String> AUTHENTICATION =
      Set.of(
          "policy",
          "signature",
          "awsaccesskeyid",
          "x-amz-algorithm",
          "x-amz-credential",
          "x-amz-date",
          "x-amz-signature",
          "x-amz-security-token");

  private final MultipartReader reader;
  private final Map<String, String> fields;

  private PostForm(MultipartReader reader, Map<String, String> fields) {
    this.reader = reader;
    this.fields = fields;
  }

  /**
   * Reads all fields before the file. Replaces <code>${filename}</code> in their values by the name
   * of the user's file, without its path.
   *
   * @param contentType the request's content type
   * @throws S3Exception if the body is not a valid form
   */
  public static PostForm read(ByteSource body, String contentType) throws IOException {
    var boundary =
        MultipartReader.boundary(contentType)
            .orElseThrow(() ->
                S3Error.PRECONDITION_FAILED.with(
                    "Condition", "Bucket POST must be of the enclosure-type multipart/form-data"));
    var reader = new MultipartReader(body, boundary);
    var fields = new LinkedHashMap<String, String>();
    int remaining = MAX_FIELD_BYTES;
    while (true) {
      var part =
          reader
              .next(remaining)
              .orElseThrow(S3Error.INCORRECT_NUMBER_OF_FILES_IN_POST_REQUEST::exception);
      var name = Texts.lowerCase(part.name());
      if (name.equals(FILE)) {
        insertFileName(fields, withoutPath(part.fileName().orElse("")), remaining);
        return new PostForm(reader, fields);
      }
      if (name.isEmpty()) {
        throw S3Error.MALFORMED_POST_REQUEST.because("A field of the form has no name.");
      }
      remaining -= name.length();
      if (remaining < 0) {
        throw tooLarge();
      }
      var value = value(reader, remaining);
      remaining -= value.length;
      var text =
          PercentCoding.utf8(ByteBuffer.wrap(value))
              .orElseThrow(() ->
                  S3Error.MALFORMED_POST_REQUEST.because("A field of the form is not UTF-8."));
      if (fields.put(name, text) != null) {
        throw S3Error.invalidArgument("The form contains this field more than once.", name, text);
      }
    }
  }

  /**
   * Replaces the variable in all fields. The limit holds for the result too, because a small form
   * could otherwise occupy megabytes for as long as its client keeps it open.
   *
   * @param remaining the number of bytes by which the fields may grow
   */
  private static void insertFileName(Map<String, String> fields, String fileName, int remaining) {
    int growth = fileName.getBytes(StandardCharsets.UTF_8).length - FILE_NAME.length();
    for (var field : fields.entrySet()) {
      if (!AUTHENTICATION.contains(field.getKey())) {
        var value = field.getValue();
        int count = (value.length() - value.replace(FILE_NAME, "").length()) / FILE_NAME.length();
        remaining -= count * growth;
        if (remaining < 0) {
          throw tooLarge();
        }
        field.setValue(value.replace(FILE_NAME, fileName));
      }
    }
  }

  private static byte[] value(MultipartReader reader, int remaining) throws IOException {
    var value = new ByteArrayOutputStream(64);
    for (var piece = reader.content(); piece.hasRemaining(); piece = reader.content()) {
      if (value.size() + piece.remaining() > remaining) {
        throw tooLarge();
      }
      var copy = new byte[piece.remaining()];
      piece.get(copy);
      value.writeBytes(copy);
    }
    return value.toByteArray();
  }

  private static S3Exception tooLarge() {
    return S3Error.MAX_POST_PRE_DATA_LENGTH_EXCEEDED.with(
        "MaxPostPreDataLengthBytes", MAX_FIELD_BYTES);
  }

  private static String withoutPath(String fileName) {
    return fileName.substring(Math.max(fileName.lastIndexOf('/'), fileName.lastIndexOf('\\')) + 1);
  }

  /** Returns all fields before the file, by lower-case name. */
  public Map<String, String> fields() {
    return Collections.unmodifiableMap(fields);
  }

  public Optional<String> field(String name) {
    return Optional.ofNullable(fields.get(name));
  }

  /**
   * Returns the value of a required field.
   *
   * @param spelling the name as in S3's documentation, for errors
   */
  public String required(String spelling) {
    return field(Texts.lowerCase(spelling))
        .filter(value -> !value.isEmpty())
        .orElseThrow(() ->
            S3Error.invalidArgument(
                "Bucket POST must contain a field named '"
                    + spelling
                    + "'.  If it is specified, please check the order of the fields.",
                spelling,
                ""));
  }

  public String key() {
    return field("key")
        .filter(key -> !key.isEmpty())
        .orElseThrow(() ->
            S3Error.USER_KEY_MUST_BE_SPECIFIED
                .because(
                    "Bucket POST must contain a field named 'key'.  If it is specified, please"
                        + " check the order of the fields.")
                .with("ArgumentName", "key"));
  }

  /** Returns the fields as the corresponding headers of PutObject. */
  public Headers headers() {
    var headers = Headers.builder();
    fields.forEach((name, value) -> {
      switch (name) {
        case "acl" -> headers.add("x-amz-acl", HeaderText.toValue(name, value));
        case "tagging" -> headers.add("x-amz-tagging", tags(value));
        case "x-amz-checksum-algorithm" ->
            headers.add("x-amz-sdk-checksum-algorithm", HeaderText.toValue(name, value));
        default -> {
          if (HEADERS.contains(name)
              || (name.startsWith("x-amz-") && !AUTHENTICATION.contains(name))) {
            headers.add(name, HeaderText.toValue(name, value));
          }
        }
      }
    });
    return headers.build();
  }

  private static String tags(String document) {
    return TagSet.KIND.parser().apply(document).tags().stream()
        .map(tag -> PercentCoding.encode(tag.key()) + "=" + PercentCoding.encode(tag.value()))
        .collect(Collectors.joining("&"));
  }

  /**
   * Returns the source of the file's bytes. It ends only after the rest of the form was checked.
   *
   * @param min the minimum size of the file
   * @param max the maximum size of the file
   */
  public ByteSource file(long min, long max) {
    return new FileContent(min, max);
  }

  private final class FileContent implements ByteSource {
    private final long min;
    private final long max;
    private long length;
    private boolean ended;

    FileContent(long min, long max) {
      this.min = min;
      this.max = max;
    }

    @Override
    public void onIdle(Runnable action) {
      reader.onIdle(action);
    }

    @Override
    public ByteBuffer next() throws IOException {
      if (ended) {
        return ByteBuffer.allocate(0);
      }
      var piece = reader.content();
      length += piece.remaining();
      if (length > max) {
        throw S3Error.ENTITY_TOO_LARGE
            .because("Your proposed upload exceeds the maximum allowed size")
            .with("ProposedSize", length)
            .with("MaxSizeAllowed", max);
      }
      if (!piece.hasRemaining()) {
        if (length < min) {
          throw S3Error.ENTITY_TOO_SMALL
              .because("Your proposed upload is smaller than the minimum allowed size")
              .with("ProposedSize", length)
              .with("MinSizeAllowed", min);
        }
        readTail();
        ended = true;
      }
      return piece;
    }

    /** Ignores fields after the file, but refuses a second file. */
    private void readTail() throws IOException {
      for (var part = reader.next(MAX_TAIL_BYTES);
          part.isPresent();
          part = reader.next(MAX_TAIL_BYTES)) {
        if (part.get().name().equalsIgnoreCase(FILE)) {
          throw S3Error.INCORRECT_NUMBER_OF_FILES_IN_POST_REQUEST.exception();
        }
      }
      reader.finish(MAX_TAIL_BYTES);
    }
  }
}
