package ninebark.gateway.services.iam;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.conformance.SignedHttp.Response;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.metadata.AccountId;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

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

  /** Runs one step of a revocation before each call to the index, from a certain call on. */
  private static final class Interrupted implements ForwardingIndex {
    private final Index index;
    private final AtomicInteger callsLeft = new AtomicInteger();
    private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();

    Interrupted(Index index) {
      this.index = index;
    }

    @Override
    public Index index() {
      return index;
    }

    @Override
    public <R extends Reply> R submit(Command<R> command) throws IOException {
      count();
      return index.submit(command);
    }

    @Override
    public <R> R query(Query<R> query) throws IOException {
      count();
      return index.query(query);
    }

    private void count() {
      if (callsLeft.decrementAndGet() <= 0) {
        runStep();
      }
    }

    private synchronized void runStep() {
      Optional.ofNullable(steps.poll()).ifPresent(Runnable::run);
    }
  }

  /** Each setting that can give a user or another account the right to change this very setting. */
  private enum Source {
    BUCKET_POLICY("?policy", policy("s3:PutBucketPolicy", ""), policy("s3:GetObject", ""), ""),
    BUCKET_ACL("?acl", acl(TestStore.OTHER), acl(TestStore.ROOT), ""),
    BUCKET_TAG(
        "?tagging",
        tags("eve"),
        tags("nobody"),
        policy("s3:PutBucketTagging", "s3:BucketTag/editor")),
    OBJECT_ACL("/o?acl", acl(TestStore.OTHER), acl(TestStore.ROOT), ""),
    OBJECT_TAG(
        "/o?tagging",
        tags("eve"),
        tags("nobody"),
        policy("s3:PutObjectTagging", "s3:ExistingObjectTag/editor")),
    /** Its owner deletes the object, and uploads it again without tags. */
    TAG_OF_REPLACED_OBJECT(
        "/o?tagging",
        tags("eve"),
        "",
        policy("s3:PutObjectTagging", "s3:ExistingObjectTag/editor"));

    final String target;
    final String granting;
    final String revoking;
    final String policy;

    Source(String target, String granting, String revoking, String policy) {
      this.target = "/shared" + target;
      this.granting = granting;
      this.revoking = revoking;
      this.policy = policy;
    }

    private static String policy(String action, String tag) {
      return """
      {"Statement": {"Effect": "Allow", "Principal": {"AWS": "EVE"}, "Action": "%s",
       "Resource": ["arn:aws:s3:::shared", "arn:aws:s3:::shared/*"]%s}}\
      """
          .formatted(
              action,
              tag.isEmpty()
                  ? ""
                  : ", \"Condition\": {\"StringEquals\": {\"" + tag + "\": \"eve\"}}");
    }

    private static String acl(AccountId grantee) {
      return """
      <AccessControlPolicy><Owner><ID>%s</ID></Owner><AccessControlList><Grant>
      <Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser">
      <ID>%s</ID></Grantee><Permission>FULL_CONTROL</Permission>
      </Grant></AccessControlList></AccessControlPolicy>\
      """
          .formatted(TestStore.ROOT.value(), grantee.value());
    }

    private static String tags(String editor) {
      return "<Tagging><TagSet><Tag><Key>editor</Key><Value>%s</Value></Tag></TagSet></Tagging>"
          .formatted(editor);
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_revocation_holds_at_whichever_step_of_a_change_it_arrives(Source source)
      throws IOException {
    try (var store = TestStore.start();
        var iam = store.iam()) {
      var arn = iam.createUser(r -> r.userName("eve")).user().arn();
      var key = iam.createAccessKey(r -> r.userName("eve")).accessKey();
      var granting = source.granting.replace("EVE", arn);
      var index = new Interrupted(store.index);
      var gateway = store.secondGateway(index);
      try {
        var owner = SignedHttp.root(store);
        // An ACL can name only accounts.
        var sender =
            source.target.endsWith("acl")
                ? SignedHttp.other(store)
                : SignedHttp.as(store, key.accessKeyId(), key.secretAccessKey());
        var eve = sender.at(gateway.address().getPort());
        succeed(owner.put("/shared", "", "x-amz-object-ownership: ObjectWriter"));
        succeed(owner.put("/shared/o", "x"));
        if (!source.policy.isEmpty()) {
          succeed(owner.put("/shared?policy", source.policy.replace("EVE", arn)));
        }
        if (source == Source.BUCKET_TAG) {
          succeed(owner.put("/shared?abac", "<AbacStatus><Status>Enabled</Status></AbacStatus>"));
        }
        List<Runnable> revocation =
            source == Source.TAG_OF_REPLACED_OBJECT
                ? List.of(
                    () -> succeed(owner.send("DELETE", "/shared/o", new byte[0])),
                    () -> succeed(owner.put("/shared/o", "x")))
                : List.of(
                    () -> succeed(owner.put(source.target, source.revoking.replace("EVE", arn))));
        for (int step = 1; ; step++) {
          succeed(owner.put(source.target, granting));
          index.callsLeft.set(step);
          index.steps.addAll(revocation);
          var overtaken = eve.put(source.target, granting);
          boolean isPastLastCall = index.callsLeft.get() > 0;
          revocation.forEach(_ -> index.runStep());
          if (isPastLastCall) {
            succeed(overtaken);
            assertThat(step).as("the calls of a change").isGreaterThan(2);
            break;
          }
          assertThat(eve.put(source.target, granting).outcome())
              .as("after a revocation before call %d", step)
              .isEqualTo("403 AccessDenied");
        }
      } finally {
        gateway.close(Duration.ZERO);
      }
    }
  }

  private static void succeed(Response response) {
    assertThat(response.status()).as(response.text()).isIn(200, 204);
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
