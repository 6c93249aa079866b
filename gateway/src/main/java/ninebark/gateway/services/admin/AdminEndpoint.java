package ninebark.gateway.services.admin;

import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.storagenode.background.Cost;

/**
 * Handler of one path of the admin listener, registered by a module that the gateway does not know.
 *
 * @param isPost true for POST, if the request changes something or has a body; false for GET
 * @param action the right that the principal needs
 * @param cost how the cost of a call grows with the stored data; only a constant one may be polled
 * @param handler runs on the request's own virtual thread
 */
public record AdminEndpoint(boolean isPost, AdminAction action, Cost cost, Handler handler) {
  /** The largest accepted request body. */
  static final int MAX_DOCUMENT_BYTES = 2 << 20;

  @FunctionalInterface
  public interface Handler {
    /**
     * @throws IOException if something that the endpoint needs does not respond; the client gets
     *     503
     */
    Response handle(Request request) throws IOException;
  }

  /**
   * @param document the request body, or an empty string
   * @param accessKeyId the key that has signed the request
   * @param sender empty if the process calls its own endpoint
   */
  public record Request(
      QueryParameters query, String document, String accessKeyId, Optional<AdminSender> sender) {
    /** Creates a request of the process itself, which has all rights. */
    public Request(QueryParameters query, String document, String accessKeyId) {
      this(query, document, accessKeyId, Optional.empty());
    }

    /** Refuses the request unless its sender has a {@linkplain AdminSender right on a bucket}. */
    public void require(String action, String bucket, String key) throws IOException {
      if (sender.isPresent()) {
        sender.get().require(action, bucket, key);
      }
    }

    public Optional<String> parameter(String name) {
      return query.first(name);
    }

    /** Returns a whole number, or refuses the request. */
    public int number(String name, int min, int max, int byDefault) {
      var text = parameter(name);
      try {
        int number = text.map(Integer::parseInt).orElse(byDefault);
        if (number >= min && number <= max) {
          return number;
        }
      } catch (NumberFormatException invalid) {
        // Refused below.
      }
      throw S3Error.INVALID_ARGUMENT.because(
          "%s: found '%s', expected %d to %d".formatted(name, text.orElse(""), min, max));
    }

    /** Returns a time in the notation of ISO 8601, or refuses the request. */
    public Instant time(String name) {
      var text = parameter(name).orElse("");
      try {
        return Instant.parse(text);
      } catch (DateTimeParseException _) {
        throw S3Error.INVALID_ARGUMENT.because(
            "%s: found '%s', expected a time such as 2027-01-31T12:00:00Z".formatted(name, text));
      }
    }
  }

  public record Response(int status, String type, String text) {
    /**
     * @param view a record for {@link AdminJson}
     */
    public static Response json(Object view) {
      return new Response(200, "application/json", AdminJson.write(view));
    }

    public static Response error(int status, String reason) {
      return new Response(status, "text/plain; charset=utf-8", reason + "\n");
    }
  }

  public static AdminEndpoint get(AdminAction action, Handler handler) {
    return new AdminEndpoint(false, action, Cost.CONSTANT, handler);
  }

  /**
   * Returns an endpoint for GET that reads the rows of all objects, so that nothing may poll it.
   */
  public static AdminEndpoint walk(AdminAction action, Handler handler) {
    return new AdminEndpoint(false, action, Cost.PER_PASS, handler);
  }

  /** Returns an endpoint for a command, which may start a pass or wait for it. */
  public static AdminEndpoint post(AdminAction action, Handler handler) {
    return new AdminEndpoint(true, action, Cost.PER_PASS, handler);
  }
}
