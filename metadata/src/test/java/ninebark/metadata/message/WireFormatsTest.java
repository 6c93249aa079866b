package ninebark.metadata.message;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.RecordSamples;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.rows.CommandFormat;
import ninebark.storagenode.record.RecordCodec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Commands, replies, queries and responses are decoded as they were encoded. */
@Tag("gate")
class WireFormatsTest {
  static Stream<Object> commands() {
    return RecordSamples.of(Command.class).stream();
  }

  static Stream<Object> replies() {
    return RecordSamples.of(Reply.class).stream();
  }

  static Stream<Object> queries() {
    return RecordSamples.of(Query.class).stream();
  }

  private static void expectSame(Object found, Object expected) {
    assertThat(found).usingRecursiveComparison().isEqualTo(expected);
  }

  @ParameterizedTest
  @MethodSource("commands")
  void every_command_is_decoded_as_it_was_encoded(Command<?> command) {
    var bytes = CommandFormat.encode(command);
    expectSame(CommandFormat.decode(bytes, 0, bytes.length), command);
  }

  @ParameterizedTest
  @MethodSource("replies")
  void every_reply_is_decoded_as_it_was_encoded(Reply reply) throws IOException {
    var outcome = new EntryOutcome.Replies(List.of(reply, new Reply.Done()), 3, 4);
    expectSame(OutcomeFormat.decode(OutcomeFormat.encode(outcome)), outcome);
  }

  @Test
  void the_outcome_of_expired_replies_is_decoded_as_it_was_encoded() throws IOException {
    var expired = new EntryOutcome.RepliesExpired();
    assertThat(OutcomeFormat.decode(OutcomeFormat.encode(expired))).isEqualTo(expired);
  }

  @ParameterizedTest
  @MethodSource("queries")
  <R> void every_query_and_response_is_decoded_as_it_was_encoded(Query<R> query)
      throws IOException {
    expectSame(QueryFormat.decode(QueryFormat.encode(query)), query);
    var type = ((ParameterizedType) query.getClass().getGenericInterfaces()[0]);
    for (var value : RecordSamples.of(type.getActualTypeArguments()[0])) {
      @SuppressWarnings("unchecked")
      var response = new Response.Success<>((R) value);
      expectSame(
          QueryResponseFormat.decode(query, QueryResponseFormat.encode(query, response)), response);
    }
    var failure = new Response.Failure<R>("reason \u00e9");
    assertThat(QueryResponseFormat.decode(query, QueryResponseFormat.encode(query, failure)))
        .isEqualTo(failure);
  }

  private static List<byte[]> batch() {
    return List.of(QueryFormat.encode(new Query.ReadGcWatermark()), new byte[0], new byte[] {7});
  }

  @Test
  void a_batch_of_queries_is_decoded_in_order() throws IOException {
    var message = QueryBatchFormat.encode(batch());
    assertThat(QueryBatchFormat.isBatch(message)).isTrue();
    assertThat(QueryBatchFormat.isBatch(batch().getFirst())).isFalse();
    assertThat(QueryBatchFormat.decode(message)).containsExactlyElementsOf(batch());
  }

  /** Queries of the next version, which this build does not know. */
  private sealed interface NextVersion {
    record CountStripes() implements NextVersion {}
  }

  @Test
  void damaged_foreign_and_newer_messages_are_refused() {
    var good = QueryFormat.encode(new Query.ReadGcWatermark());
    for (int at = 0; at < good.length; at++) {
      var bad = good.clone();
      bad[at] ^= 4;
      assertThatThrownBy(() -> QueryFormat.decode(bad)).isInstanceOf(IOException.class);
      var cut = Arrays.copyOf(good, at);
      assertThatThrownBy(() -> QueryFormat.decode(cut)).isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> QueryResponseFormat.decode(new Query.ReadGcWatermark(), good))
        .hasMessageContaining("expected response, found another magic number");
    var newer =
        MessageEnvelope.seal(
            0x4e424951,
            RecordCodec.<NextVersion>of(NextVersion.class),
            new NextVersion.CountStripes());
    assertThatThrownBy(() -> QueryFormat.decode(newer))
        .hasMessage("Query: unknown 'CountStripes'; it was written by a newer Ninebark");
  }
}
