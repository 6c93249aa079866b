package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.http.TestCertificate;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.iam.model.IamException;
import software.amazon.awssdk.services.iam.model.Tag;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityResponse;
import software.amazon.awssdk.services.sts.model.StsException;

/** Logins with tokens of an OpenID Connect provider, by the AWS SDK and by attackers. */
@org.junit.jupiter.api.Tag("gate")
class WebIdentityTest {
  private static final String ACCOUNT = TestStore.ROOT.number();
  private static final String BUCKET = "homes";

  private static TestStore store;
  private static TestProvider provider;
  private static IamClient iam;
  private static StsClient sts;
  private static String providerArn;

  @BeforeAll
  static void open() throws Exception {
    store = TestStore.start();
    provider = new TestProvider();
    iam = store.iam();
    sts =
        StsClient.builder()
            .endpointOverride(store.endpoint())
            .region(Region.US_EAST_1)
            .httpClientBuilder(UrlConnectionHttpClient.builder())
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .build();
    providerArn = register(provider);
    role("staff", "\"StringEquals\":{\"%s:aud\":\"archive\"}".formatted(provider.name()));
    try (var root = store.sdk()) {
      root.createBucket(r -> r.bucket(BUCKET));
    }
  }

  @AfterAll
  static void close() {
    sts.close();
    iam.close();
    provider.close();
    store.close();
  }

  private static String register(TestProvider registered) {
    return iam.createOpenIDConnectProvider(
            r -> r.url(registered.issuer()).clientIDList(TestProvider.CLIENT))
        .openIDConnectProviderArn();
  }

  /** Creates a role that users of the provider may assume, each with a folder of its own. */
  private static void role(String name, String condition) {
    iam.createRole(r ->
        r.roleName(name)
            .assumeRolePolicyDocument(
                """
                {"Version":"2012-10-17","Statement":{"Effect":"Allow",
                  "Principal":{"Federated":"%s"},
                  "Action":["sts:AssumeRoleWithWebIdentity","sts:TagSession"],
                  "Condition":{%s}}}\
                """
                    .formatted(providerArn, condition)));
    iam.putRolePolicy(r ->
        r.roleName(name)
            .policyName("home")
            .policyDocument(
                """
                {"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:PutObject",
                  "Resource":["arn:aws:s3:::%s/${%s:sub}/*",
                              "arn:aws:s3:::%s/team-${aws:PrincipalTag/team}/*"]}}\
                """
                    .formatted(BUCKET, provider.name(), BUCKET)));
  }

  private static AssumeRoleWithWebIdentityResponse assume(String role, String token) {
    return sts.assumeRoleWithWebIdentity(r ->
        r.roleArn("arn:aws:iam::" + ACCOUNT + ":role/" + role)
            .roleSessionName("laptop")
            .webIdentityToken(token));
  }

  private static S3Client s3(AssumeRoleWithWebIdentityResponse login) {
    var issued = login.credentials();
    return TestStore.sdk(
        store.endpoint(),
        AwsSessionCredentials.create(
            issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken()));
  }

  private static void put(S3Client s3, String key) {
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromString("x"));
  }

  @Test
  void another_account_reaches_a_local_provider_only_if_the_owner_of_the_store_has_it_too()
      throws Exception {
    var tenant =
        SignedHttp.of(store, "iam", TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY);
    try (var local = new TestProvider()) {
      var create =
          "Action=CreateOpenIDConnectProvider&ClientIDList.member.1=archive&Url=" + local.issuer();
      assertThat(tenant.post("/", create).status()).isEqualTo(200);
      var token = local.sign(local.claims("ann"));
      var role = "arn:aws:iam::" + TestStore.OTHER.number() + ":role/missing";
      ThrowingCallable login =
          () ->
              sts.assumeRoleWithWebIdentity(
                  r -> r.roleArn(role).roleSessionName("any").webIdentityToken(token));

      assertThatThrownBy(login).hasMessageContaining("Couldn't retrieve verification key");
      assertThat(local.served).hasValue(0);

      register(local);
      assertThatThrownBy(login).hasMessageContaining("is not authorized");
      assertThat(local.served).hasValue(2);
    }
  }

  private static void assertRefused(String token, String code) {
    assertThatThrownBy(() -> assume("staff", token))
        .isInstanceOfSatisfying(
            StsException.class,
            refused -> assertThat(refused.awsErrorDetails().errorCode()).isEqualTo(code));
  }

  @Test
  void a_user_of_the_provider_gets_a_session_of_the_role_and_its_own_folder() throws Exception {
    var tags = Map.of("principal_tags", Map.of("team", List.of("north")));
    var login =
        assume(
            "staff",
            provider.sign(provider.claims("ann").claim("https://aws.amazon.com/tags", tags)));
    assertThat(login.subjectFromWebIdentityToken()).isEqualTo("ann");
    assertThat(login.audience()).isEqualTo(TestProvider.CLIENT);
    assertThat(login.assumedRoleUser().arn())
        .isEqualTo("arn:aws:sts::" + ACCOUNT + ":assumed-role/staff/laptop");
    try (var ann = s3(login)) {
      put(ann, "ann/a");
      put(ann, "team-north/a");
      for (var foreign : List.of("ben/a", "team-south/a")) {
        assertThatThrownBy(() -> put(ann, foreign))
            .isInstanceOf(S3Exception.class)
            .hasMessageContaining("not authorized to perform: s3:PutObject");
      }
    }
  }

  @Test
  void the_claims_of_a_token_decide_which_roles_its_owner_may_assume() throws Exception {
    role(
        "operators",
        "\"ForAnyValue:StringEquals\":{\"%s:groups\":\"operators\"}".formatted(provider.name()));
    var operators = List.of("staff", "operators");
    var _ = assume("operators", provider.sign(provider.claims("o").claim("groups", operators)));
    for (var groups : List.of(List.of("staff"), List.of())) {
      var token = provider.sign(provider.claims("p").claim("groups", groups));
      assertThatThrownBy(() -> assume("operators", token))
          .isInstanceOf(StsException.class)
          .hasMessageContaining("not authorized to perform: sts:AssumeRoleWithWebIdentity");
      assertThatThrownBy(() -> assume("missing", token))
          .hasMessageContaining("not authorized to perform: sts:AssumeRoleWithWebIdentity");
    }
    iam.createRole(r ->
        r.roleName("everyone")
            .assumeRolePolicyDocument(
                "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"sts:*\"}}"));
    assertThatThrownBy(() -> assume("everyone", provider.sign(provider.claims("p"))))
        .as("a role that trusts no provider")
        .hasMessageContaining("not authorized to perform: sts:AssumeRoleWithWebIdentity");
  }

  @Test
  void an_explanation_shows_the_claims_and_the_condition_that_fails() throws Exception {
    role("guests", "\"StringLike\":{\"%s:email\":\"*@guest.example\"}".formatted(provider.name()));
    var second = store.secondGateway(store.index);
    try {
      var logins = second.explainer().logins();
      var ann = provider.sign(provider.claims("ann").claim("email", "ann@example.org"));
      var explained = logins.explain("guests", ann);
      assertThat(explained.isTrusted()).isFalse();
      assertThat(explained.claims())
          .containsEntry(provider.name() + ":email", List.of("ann@example.org"));
      assertThat(explained.statements().getFirst().mismatch())
          .contains("Condition StringLike " + provider.name() + ":email");
      assertThat(logins.explain("staff", ann).isTrusted()).isTrue();
      assertThat(logins.explain("staff", "token").refusal()).isPresent();
      assertThatThrownBy(() -> logins.explain("missing", ann))
          .isInstanceOf(IllegalArgumentException.class);
    } finally {
      second.close(Duration.ZERO);
    }
  }

  @Test
  void forged_expired_and_foreign_tokens_are_refused() throws Exception {
    var claims = provider.claims("ann");
    assertRefused(new PlainJWT(claims.build()).serialize(), "InvalidIdentityToken");
    assertRefused(TestProvider.sign(claims, TestProvider.newKey("first")), "InvalidIdentityToken");
    assertRefused(signedWithSharedSecret(claims.build()), "InvalidIdentityToken");
    assertRefused("token", "InvalidIdentityToken");
    assertRefused(
        provider.sign(
            provider.claims("ann").expirationTime(Date.from(Instant.now().minusSeconds(1)))),
        "ExpiredTokenException");
    assertRefused(
        provider.sign(provider.claims("ann").expirationTime(null)), "InvalidIdentityToken");
    assertRefused(
        provider.sign(
            provider.claims("ann").notBeforeTime(Date.from(Instant.now().plusSeconds(300)))),
        "InvalidIdentityToken");
    assertRefused(provider.sign(provider.claims("ann").audience("other")), "InvalidIdentityToken");
    assertRefused(
        provider.sign(provider.claims("ann").claim("azp", "other")), "InvalidIdentityToken");
    try (var other = new TestProvider()) {
      assertRefused(other.sign(other.claims("ann")), "InvalidIdentityToken");
      // The other provider signs in the name of the registered one.
      assertRefused(other.sign(provider.claims("ann")), "InvalidIdentityToken");
      assertThat(other.served).as("requests to an unregistered provider").hasValue(0);
    }
  }

  /** Returns a token whose secret is public: the name of the key. */
  private static String signedWithSharedSecret(JWTClaimsSet claims) throws JOSEException {
    var token =
        new SignedJWT(new JWSHeader.Builder(JWSAlgorithm.HS256).keyID("first").build(), claims);
    token.sign(new MACSigner("first".repeat(8)));
    return token.serialize();
  }

  @Test
  void a_new_key_of_the_provider_works_at_once_and_replaces_the_old_one() throws Exception {
    try (var rotating = new TestProvider()) {
      var arn = register(rotating);
      iam.createRole(r -> r.roleName("rotated").assumeRolePolicyDocument(trust(arn)));
      var old = rotating.sign(rotating.claims("ann"));
      var _ = assume("rotated", old);
      var _ = assume("rotated", old);
      assertThat(rotating.served).as("requests for two logins").hasValue(2);
      rotating.rotate("second");
      var _ = assume("rotated", rotating.sign(rotating.claims("ann")));
      assertThatThrownBy(() -> assume("rotated", old)).isInstanceOf(StsException.class);
    }
  }

  private static String trust(String arn) {
    return """
    {"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":"%s"},
      "Action":"sts:AssumeRoleWithWebIdentity"}}\
    """
        .formatted(arn);
  }

  @Test
  void a_private_certificate_is_accepted_by_its_thumbprint_and_only_for_its_host(
      @TempDir Path folder) throws Exception {
    var _ = TestCertificate.create(folder, "login.example.org");
    var password = "password".toCharArray();
    var keys = KeyStore.getInstance(folder.resolve("login.example.org.p12").toFile(), password);
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(keys, password);
    var tls = SSLContext.getInstance("TLS");
    tls.init(factory.getKeyManagers(), null, null);
    var thumbprint =
        HexFormat.of()
            .formatHex(
                MessageDigest.getInstance("SHA-1")
                    .digest(keys.getCertificate("server").getEncoded()));
    // The certificate is for login.example.org and 127.0.0.1.
    try (var secure = TestProvider.secure("127.0.0.1", tls);
        var otherHost = TestProvider.secure("localhost", tls)) {
      for (var each : List.of(secure, otherHost)) {
        var arn = register(each);
        var role = each == secure ? "secure" : "other-host";
        iam.createRole(r -> r.roleName(role).assumeRolePolicyDocument(trust(arn)));
        var token = each.sign(each.claims("ann"));
        assertUnavailable(role, token);
        iam.updateOpenIDConnectProviderThumbprint(
            r -> r.openIDConnectProviderArn(arn).thumbprintList(thumbprint));
        if (each == secure) {
          var _ = assume(role, token);
        } else {
          assertUnavailable(role, token);
        }
      }
      assertThat(otherHost.served).hasValue(0);
    }
  }

  private static void assertUnavailable(String role, String token) {
    assertThatThrownBy(() -> assume(role, token))
        .isInstanceOf(StsException.class)
        .hasMessageContaining("Couldn't retrieve verification key");
  }

  @Test
  void sessions_end_with_their_provider() throws Exception {
    try (var removed = new TestProvider()) {
      var arn = register(removed);
      iam.createRole(r -> r.roleName("removed").assumeRolePolicyDocument(trust(arn)));
      iam.attachRolePolicy(
          r -> r.roleName("removed").policyArn("arn:aws:iam::aws:policy/AmazonS3FullAccess"));
      try (var ann = s3(assume("removed", removed.sign(removed.claims("ann"))))) {
        put(ann, "x");
        iam.deleteOpenIDConnectProvider(r -> r.openIDConnectProviderArn(arn));
        assertThatThrownBy(() -> put(ann, "x")).isInstanceOf(S3Exception.class);
      }
    }
  }

  @Test
  void providers_are_managed_as_terraform_does() {
    var arn =
        iam.createOpenIDConnectProvider(r ->
                r.url("https://login.example.org/realms/Staff")
                    .clientIDList("a")
                    .tags(Tag.builder().key("team").value("north").build()))
            .openIDConnectProviderArn();
    assertThat(arn)
        .isEqualTo("arn:aws:iam::" + ACCOUNT + ":oidc-provider/login.example.org/realms/Staff");
    iam.addClientIDToOpenIDConnectProvider(r -> r.openIDConnectProviderArn(arn).clientID("b"));
    iam.removeClientIDFromOpenIDConnectProvider(r -> r.openIDConnectProviderArn(arn).clientID("a"));
    iam.updateOpenIDConnectProviderThumbprint(
        r -> r.openIDConnectProviderArn(arn).thumbprintList("AB".repeat(20)));
    iam.untagOpenIDConnectProvider(r -> r.openIDConnectProviderArn(arn).tagKeys("team"));
    iam.tagOpenIDConnectProvider(
        r -> r.openIDConnectProviderArn(arn).tags(Tag.builder().key("k").value("v").build()));
    var found = iam.getOpenIDConnectProvider(r -> r.openIDConnectProviderArn(arn));
    assertThat(found.url()).isEqualTo("login.example.org/realms/Staff");
    assertThat(found.clientIDList()).containsExactly("b");
    assertThat(found.thumbprintList()).containsExactly("ab".repeat(20));
    assertThat(found.tags()).extracting(Tag::key).containsExactly("k");
    assertThat(iam.listOpenIDConnectProviders().openIDConnectProviderList())
        .anyMatch(each -> each.arn().equals(arn));
    iam.deleteOpenIDConnectProvider(r -> r.openIDConnectProviderArn(arn));
    assertThatThrownBy(() -> iam.getOpenIDConnectProvider(r -> r.openIDConnectProviderArn(arn)))
        .isInstanceOf(IamException.class);
    for (var url : List.of("http://login.example.org", "https://aws", "ftp://a.b", "https://a?b")) {
      assertThatThrownBy(() -> iam.createOpenIDConnectProvider(r -> r.url(url)))
          .as(url)
          .hasMessageContaining("must begin with https://");
    }
  }
}
