package ninebark.gateway.services.iam;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.conformance.SignedHttp.Response;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Reply;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A revocation at one gateway overtakes a change that another gateway has already authorized. A
 * user who keeps sending such changes could otherwise undo every revocation.
 */
@Tag("gate")
class OvertakenChangesTest {
  private static final String ALL =
      "{\"Statement\": {\"Effect\": \"Allow\", \"Action\": \"*\", \"Resource\": \"*\"}}";

  /** Runs the waiting revocations just before the next change of identities. */
  private record Overtaken(Index index, Queue<Runnable> revocations) implements ForwardingIndex {
    @Override
    public <R extends Reply> R submit(Command<R> command) throws IOException {
      while (command instanceof Command.ChangeIdentities && !revocations.isEmpty()) {
        revocations.remove().run();
      }
      return index.submit(command);
    }
  }

  @Test
  void a_change_of_identities_is_refused_if_its_right_ends_before_its_commit() throws IOException {
    var regain =
        "Action=PutUserPolicy&UserName=eve&PolicyName=again&PolicyDocument="
            + PercentCoding.encode(ALL);
    Map<String, Function<SignedHttp, Response>> changes =
        Map.of(
            "iam", eve -> eve.post("/", regain),
            "kms", eve -> eve.post("/", "{}", "x-amz-target: TrentService.CreateKey"),
            "organizations",
                eve -> eve.post("/", "{\"AccountName\": \"own\"}", "x-amz-target: CreateAccount"),
            "s3",
                eve ->
                    eve.send(
                        "PUT",
                        MinioApi.ADMIN + "v3/add-canned-policy?name=own",
                        ALL.getBytes(UTF_8)));
    try (var store = TestStore.start();
        var iam = store.iam()) {
      var index = new Overtaken(store.index, new ConcurrentLinkedQueue<>());
      var gateway = store.secondGateway(index);
      try {
        iam.createUser(r -> r.userName("eve"));
        var key = iam.createAccessKey(r -> r.userName("eve")).accessKey();
        for (var service : List.of("kms", "organizations", "s3", "iam")) {
          iam.putUserPolicy(r -> r.userName("eve").policyName("all").policyDocument(ALL));
          index.revocations.add(
              () -> iam.deleteUserPolicy(r -> r.userName("eve").policyName("all")));
          var eve = SignedHttp.of(store, service, key.accessKeyId(), key.secretAccessKey());
          var response = changes.get(service).apply(eve.at(gateway.address().getPort()));
          assertThat(response.text()).as(service).contains("AccessDenied");
          assertThat(iam.listUserPolicies(r -> r.userName("eve")).policyNames()).isEmpty();
        }
      } finally {
        gateway.close(Duration.ZERO);
      }
    }
  }
}
