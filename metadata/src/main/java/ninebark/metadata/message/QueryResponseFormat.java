package ninebark.metadata.message;

import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.Transfer;
import ninebark.storagenode.record.RecordCodec;

/** The leader's response to a query: {@link MessageEnvelope} with magic "NBIA". */
public final class QueryResponseFormat {
  private static final int MAGIC = 0x4e424941;

  private QueryResponseFormat() {}

  /**
   * Response to a query.
   *
   * @param <R> the type that the query declares
   */
  public sealed interface Response<R> {
    record Success<R>(R value) implements Response<R> {}

    record Failure<R>(String reason) implements Response<R> {}

    /**
     * The key belongs to another partition.
     *
     * @param next the next partition; empty if the key is before this partition
     */
    record Moved<R>(Optional<Partition> next) implements Response<R> {}

    /** The result may show objects that have another name already. */
    record Renaming<R>(List<Transfer> transfers) implements Response<R> {}
  }

  public static <R> byte[] encode(Query<R> query, Response<R> response) {
    return MessageEnvelope.seal(MAGIC, codec(query), response);
  }

  public static <R> Response<R> decode(Query<R> query, byte[] message) throws IOException {
    return MessageEnvelope.open("response", MAGIC, codec(query), message);
  }

  private static <R> RecordCodec<Response<R>> codec(Query<R> query) {
    return RecordCodec.of(Response.class, resultType(query));
  }

  private static Type resultType(Query<?> query) {
    for (var declared : query.getClass().getGenericInterfaces()) {
      if (declared instanceof ParameterizedType generic
          && Query.class.isAssignableFrom((Class<?>) generic.getRawType())) {
        return generic.getActualTypeArguments()[0];
      }
    }
    throw new IllegalArgumentException(query.getClass() + ": declares no result type");
  }
}
