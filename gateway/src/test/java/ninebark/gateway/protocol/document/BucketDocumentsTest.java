package ninebark.gateway.protocol.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongUnaryOperator;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.Versioning;
import org.jetbrains.lincheck.Lincheck;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class BucketDocumentsTest {
  /** Orders of the steps of two requests that the model checker tries. */
  private static final int ORDERS = 100;

  private final Map<DocumentName, String> texts = new ConcurrentHashMap<>();
  private int asked;
  private int parsed;

  private final Index index =
      new Index() {
        @Override
        public <R extends Reply> R submit(Command<R> command) {
          throw new IllegalStateException("only questions are asked");
        }

        @Override
        public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
          throw new IllegalStateException("only questions are asked");
        }

        // Responds to the only query of the cache.
        @SuppressWarnings("unchecked")
        @Override
        public <R> R query(Query<R> query) {
          asked++;
          return (R) Optional.ofNullable(texts.get(((Query.ReadDocument) query).name()));
        }
      };

  private final DocumentKind<Integer> number =
      DocumentKind.of(
          "number",
          text -> {
            parsed++;
            return text.length();
          });

  private static Bucket bucket(long id, long epoch, DocumentName... documents) {
    return new Bucket(
        new BucketId(id),
        new BucketName("bucket"),
        new AccountId("owner"),
        "us-east-1",
        Instant.EPOCH,
        epoch,
        Versioning.OFF,
        Optional.empty(),
        Quota.NONE,
        Set.of(documents));
  }

  @Test
  void a_document_is_parsed_once_per_epoch() throws IOException {
    var documents = new BucketDocuments(index, _ -> PublicAccessBlock.NONE, 1 << 20);
    texts.put(number.name(), "one");
    for (int i = 0; i < 3; i++) {
      assertThat(documents.find(bucket(1, 5, number.name()), number)).contains(3);
    }
    assertThat(parsed).isEqualTo(1);
    texts.put(number.name(), "other");
    assertThat(documents.find(bucket(1, 6, number.name()), number)).contains(5);
    assertThat(documents.find(bucket(2, 6, number.name()), number)).contains(5);
    assertThat(parsed).isEqualTo(3);
  }

  @Test
  void a_request_after_a_change_sees_it_in_every_order_of_steps() {
    Lincheck.runConcurrentTest(ORDERS, () -> changeWhileRead(epoch -> epoch));
  }

  /** A cache without epochs keeps what a request has read just before the change. */
  @Test
  void the_model_checker_refutes_a_cache_without_epochs() {
    assertThatThrownBy(() -> Lincheck.runConcurrentTest(ORDERS, () -> changeWhileRead(_ -> 1)))
        .isInstanceOf(LincheckAssertionError.class);
  }

  /** Changes a document while one request reads it, and reads it with another request after. */
  private void changeWhileRead(LongUnaryOperator epochInCache) {
    texts.put(number.name(), "1");
    var documents = new BucketDocuments(index, _ -> PublicAccessBlock.NONE, 1 << 20);
    var reader = new Thread(() -> find(documents, epochInCache.applyAsLong(1)));
    reader.start();
    texts.put(number.name(), "22");
    assertEquals(2, find(documents, epochInCache.applyAsLong(2)));
  }

  private int find(BucketDocuments documents, long epoch) {
    try {
      return documents.find(bucket(1, epoch, number.name()), number).orElseThrow();
    } catch (IOException unexpected) {
      throw new UncheckedIOException(unexpected);
    }
  }

  @Test
  void a_bucket_without_the_document_needs_no_query() throws IOException {
    var documents = new BucketDocuments(index, _ -> PublicAccessBlock.NONE, 1 << 20);
    assertThat(documents.find(bucket(1, 5), number)).isEmpty();
    assertThat(documents.ownership(bucket(1, 5))).isEqualTo(ObjectOwnership.OBJECT_WRITER);
    assertThat(documents.publicAccessBlock(bucket(1, 5))).isEqualTo(PublicAccessBlock.NONE);
    assertThat(asked).isZero();
  }

  @Test
  void the_cache_is_bounded() throws IOException {
    var documents = new BucketDocuments(index, _ -> PublicAccessBlock.NONE, 4_096);
    texts.put(number.name(), "x".repeat(100));
    for (int id = 1; id <= 100; id++) {
      assertThat(documents.find(bucket(id, 1, number.name()), number)).contains(100);
    }
    parsed = 0;
    for (int id = 1; id <= 100; id++) {
      assertThat(documents.find(bucket(id, 1, number.name()), number)).contains(100);
    }
    assertThat(parsed).isGreaterThan(90);
  }

  @Test
  void an_invalid_stored_document_is_an_io_exception() {
    var documents = new BucketDocuments(index, _ -> PublicAccessBlock.NONE, 1 << 20);
    texts.put(PublicAccessBlock.KIND.name(), "nonsense");
    assertThatThrownBy(
            () -> documents.publicAccessBlock(bucket(1, 1, PublicAccessBlock.KIND.name())))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("publicAccessBlock");
  }
}
