package ninebark.gateway;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.SettingsChangedException;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.metadata.Bucket;
import ninebark.metadata.Query;
import ninebark.metadata.SettingsEpochs;

/**
 * Authorizes uploads of small objects with remembered settings of their buckets, which saves a
 * query of the index before each. The commit has an effect only if users and settings are still the
 * same. If not, or if the upload is refused, it runs again with the current ones. So access rights
 * stay linearizable. Threads: safe.
 */
final class SmallUploads {
  private static final int MAX_BUCKETS = 1_000;

  private final RequestAuthorizer authorizer;
  private final ConcurrentHashMap<String, Bucket> remembered = new ConcurrentHashMap<>();

  SmallUploads(RequestAuthorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Returns true for the upload of an object that the index stores, and that is one object. */
  static boolean isSmallUpload(S3Operation operation, Exchange exchange, Headers headers) {
    return operation == S3Operation.PUT_OBJECT
        && exchange.hasBodyFraming()
        && exchange.bodyLength().orElse(Long.MAX_VALUE) <= Limits.INLINE_BYTES
        && !headers.has(ObjectMetadata.EXTRACT);
  }

  /** Authorizes and runs a request. */
  interface Attempt {
    /**
     * @param body makes the payload readable once more for the next attempt
     */
    S3Response run(Query.AccessState state, UnaryOperator<Payload> body) throws IOException;
  }

  /**
   * Runs an upload, at most twice.
   *
   * @param object the object to upload, if its name is valid
   * @param identityEpoch epoch of the identities before the request was authenticated
   */
  S3Response run(
      Optional<String> bucketName,
      Optional<Query.RequestedObject> object,
      long identityEpoch,
      Attempt attempt)
      throws IOException {
    var body = new RepeatableBody();
    var known = bucketName.map(remembered::get);
    if (known.isEmpty()) {
      return attempt.run(current(bucketName, object), body::payload);
    }
    var state = new Query.AccessState(identityEpoch, known, Optional.empty());
    try {
      return ScopedValue.where(
              SettingsEpochs.REMEMBERED, new SettingsEpochs(identityEpoch, known.get().epoch()))
          .call(() -> attempt.run(state, body::payload));
    } catch (SettingsChangedException changed) {
      return attempt.run(current(bucketName, object), body::payload);
    } catch (S3Exception refused) {
      var current = current(bucketName, object);
      if (current.equals(state)) {
        throw refused;
      }
      return attempt.run(current, body::payload);
    }
  }

  private Query.AccessState current(
      Optional<String> bucketName, Optional<Query.RequestedObject> object) throws IOException {
    var state = authorizer.accessState(bucketName, object);
    if (remembered.size() >= MAX_BUCKETS) {
      remembered.clear();
    }
    // An upload into a bucket with an origin may send several commands.
    state
        .bucket()
        .filter(bucket -> !bucket.hasOrigin())
        .ifPresentOrElse(
            bucket -> remembered.put(bucketName.orElseThrow(), bucket),
            () -> bucketName.ifPresent(remembered::remove));
    return state;
  }

  /** Keeps the received bytes, so that a second attempt can read them again. Threads: one. */
  private static final class RepeatableBody {
    private final List<byte[]> pieces = new ArrayList<>();
    private Optional<Payload> payload = Optional.empty();

    /** Why the body is not valid. A second attempt must not read on behind that. */
    private Optional<S3Exception> failure = Optional.empty();

    /** Returns the payload of the first attempt, from its first byte. */
    Payload payload(Payload decoded) {
      var first = payload.orElse(decoded);
      payload = Optional.of(first);
      return first.from(new FromStart(first.source()));
    }

    private final class FromStart implements ByteSource {
      private final ByteSource source;
      private int next;

      FromStart(ByteSource source) {
        this.source = source;
      }

      @Override
      public ByteBuffer next() throws IOException {
        if (next == pieces.size()) {
          var piece = read();
          var copy = new byte[piece.remaining()];
          piece.get(copy);
          pieces.add(copy);
        }
        return ByteBuffer.wrap(pieces.get(next++));
      }

      private ByteBuffer read() throws IOException {
        if (failure.isPresent()) {
          throw failure.get();
        }
        try {
          return source.next();
        } catch (S3Exception invalid) {
          failure = Optional.of(invalid);
          throw invalid;
        }
      }

      @Override
      public void onIdle(Runnable action) {
        source.onIdle(action);
      }
    }
  }
}
