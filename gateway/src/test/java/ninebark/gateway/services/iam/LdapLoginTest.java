package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import com.unboundid.ldap.listener.interceptor.InMemoryInterceptedSimpleBindRequest;
import com.unboundid.ldap.listener.interceptor.InMemoryOperationInterceptor;
import com.unboundid.ldap.sdk.Attribute;
import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Entry;
import com.unboundid.ldap.sdk.RDN;
import com.unboundid.ldap.sdk.SimpleBindRequest;
import com.unboundid.util.ssl.KeyStoreKeyManager;
import com.unboundid.util.ssl.SSLUtil;
import com.unboundid.util.ssl.TrustAllTrustManager;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.federation.LdapConfig;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.http.TestCertificate;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Logins with passwords of an LDAP server, as clients of MinIO request them. */
@Tag("gate")
class LdapLoginTest {
  private static final String PEOPLE = "ou=people,dc=example,dc=org";
  private static final String GROUPS = "ou=groups,dc=example,dc=org";
  private static final String BUCKET = "homes";

  private static final List<String> UNUSUAL =
      List.of("müller", "o'brien", "doe, jane", "#1+2=3", "łukasz", "山田");

  @TempDir static Path folder;
  private static InMemoryDirectoryServer directory;
  private static Path certificate;
  private static TestStore store;
  private static IamClient iam;

  @BeforeAll
  static void open() throws Exception {
    certificate = TestCertificate.create(folder, "ldap.example.org").certificate();
    directory = directory();
    store = store("ldaps", "uid=%s," + PEOPLE);
    iam = iam(store);
    createArchivists(iam);
    try (var root = store.sdk()) {
      root.createBucket(r -> r.bucket(BUCKET));
    }
  }

  @AfterAll
  static void close() {
    iam.close();
    store.close();
    directory.shutDown(true);
  }

  private static InMemoryDirectoryServer directory() throws Exception {
    var keys = new KeyStoreKeyManager(folder.resolve("ldap.example.org.p12").toFile(), password());
    var tls = new SSLUtil(keys, new TrustAllTrustManager());
    var config = new InMemoryDirectoryServerConfig("dc=example,dc=org");
    config.setSchema(null);
    config.setListenerConfigs(
        InMemoryListenerConfig.createLDAPSConfig(
            "ldaps", null, 0, tls.createSSLServerSocketFactory(), tls.createSSLSocketFactory()),
        InMemoryListenerConfig.createLDAPConfig("ldap", null, 0, tls.createSSLSocketFactory()));
    config.addInMemoryOperationInterceptor(new PrincipalNames());
    var server = new InMemoryDirectoryServer(config);
    server.add("dn: dc=example,dc=org", "objectClass: domain", "dc: example");
    server.add("dn: " + PEOPLE, "objectClass: organizationalUnit", "ou: people");
    server.add("dn: " + GROUPS, "objectClass: organizationalUnit", "ou: groups");
    for (var name : List.of("ann", "ben")) {
      server.add(
          "dn: uid=" + name + "," + PEOPLE,
          "objectClass: inetOrgPerson",
          "uid: " + name,
          "userPrincipalName: " + name + "@example.org",
          "userPassword: secret of " + name);
    }
    var members = new ArrayList<>(List.of("uid=ann," + PEOPLE));
    for (var name : UNUSUAL) {
      var dn = new DN(new RDN("uid", name), new DN(PEOPLE)).toString();
      server.add(
          new Entry(
              dn,
              new Attribute("objectClass", "inetOrgPerson"),
              new Attribute("uid", name),
              new Attribute("userPassword", "secret")));
      members.add(dn);
    }
    server.add(
        new Entry(
            "cn=Archivists," + GROUPS,
            new Attribute("objectClass", "groupOfNames"),
            new Attribute("cn", "Archivists"),
            new Attribute("member", members)));
    // A group elsewhere does not count.
    server.add(
        "dn: cn=Archivists," + PEOPLE,
        "objectClass: groupOfNames",
        "cn: Archivists",
        "member: uid=ben," + PEOPLE);
    server.startListening();
    return server;
  }

  private static char[] password() {
    return "password".toCharArray();
  }

  /** Accepts names such as ann@example.org in a login, like Active Directory. */
  private static final class PrincipalNames extends InMemoryOperationInterceptor {
    @Override
    public void processSimpleBindRequest(InMemoryInterceptedSimpleBindRequest request) {
      var name = request.getRequest().getBindDN();
      if (name.endsWith("@example.org")) {
        request.setRequest(
            new SimpleBindRequest(
                "uid=" + name.substring(0, name.indexOf('@')) + "," + PEOPLE,
                request.getRequest().getPassword().stringValue()));
      }
    }
  }

  private static TestStore store(String scheme, String user) {
    var ldap =
        new LdapConfig(
            scheme + "://127.0.0.1:" + directory.getListenPort(scheme),
            user,
            GROUPS,
            Optional.of(certificate));
    return store(ldap);
  }

  private static TestStore store(LdapConfig ldap) {
    return TestStore.start(was -> Changed.with(was, "ldap", Optional.of(ldap)));
  }

  private static IamClient iam(TestStore of) {
    return of.iam();
  }

  private static void createArchivists(IamClient client) {
    client.createGroup(r -> r.groupName("archivists"));
    client.putGroupPolicy(r ->
        r.groupName("archivists")
            .policyName("homes")
            .policyDocument(
                """
                {"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:PutObject",
                  "Resource":"arn:aws:s3:::%s/${ldap:username}/*"}}\
                """
                    .formatted(BUCKET)));
  }

  /** Sends the request of MinIO's client for Java, whose parameters are in the query. */
  private static String login(TestStore at, String user, String password) throws Exception {
    var query =
        "Action=AssumeRoleWithLDAPIdentity&Version=2011-06-15&LDAPUsername="
            + URLEncoder.encode(user, StandardCharsets.UTF_8)
            + "&LDAPPassword="
            + URLEncoder.encode(password, StandardCharsets.UTF_8);
    try (var http = HttpClient.newHttpClient()) {
      return http.send(
              HttpRequest.newBuilder(URI.create(at.endpoint() + "/?" + query))
                  .POST(HttpRequest.BodyPublishers.noBody())
                  .build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  private static S3Client s3(String response) {
    return TestStore.sdk(
        store.endpoint(),
        AwsSessionCredentials.create(
            element(response, "AccessKeyId"),
            element(response, "SecretAccessKey"),
            element(response, "SessionToken")));
  }

  private static String element(String xml, String name) {
    var found = Pattern.compile("<" + name + ">([^<]+)</").matcher(xml);
    assertThat(found.find()).as(name + " in " + xml).isTrue();
    return found.group(1);
  }

  private static void put(S3Client s3, String key) {
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromString("x"));
  }

  @Test
  void a_user_has_the_policies_of_its_groups_for_as_long_as_they_exist() throws Exception {
    try (var ann = s3(login(store, "Ann", "secret of ann"))) {
      put(ann, "ann/a");
      assertThatThrownBy(() -> put(ann, "ben/a"))
          .hasMessageContaining("federated-user/ldap/ann is not authorized to perform");
      iam.deleteGroupPolicy(r -> r.groupName("archivists").policyName("homes"));
      assertThatThrownBy(() -> put(ann, "ann/a")).isInstanceOf(S3Exception.class);
    }
  }

  @Test
  void names_of_any_language_log_in() throws Exception {
    for (var name : UNUSUAL) {
      assertThat(element(login(store, name, "secret"), "Arn"))
          .endsWith(":federated-user/ldap/" + name);
      assertThat(element(login(store, name, "wrong"), "Code")).isEqualTo("InvalidIdentityToken");
    }
    // Servers take these for the same name, so policies must do so too.
    for (var name : List.of("M\u00dcLLER", "mu\u0308ller", " müller ", "ｍüller")) {
      assertThat(element(login(store, name, "secret"), "Arn"))
          .endsWith(":federated-user/ldap/müller");
    }
  }

  @Test
  void people_log_in_to_the_console_with_their_passwords() throws Exception {
    var admin = store.admin(Map.of());
    try (var http = HttpClient.newHttpClient()) {
      var session =
          HttpRequest.newBuilder(
                  URI.create("http://127.0.0.1:" + admin.address().getPort() + "/console/session"))
              .header("x-ninebark-console", "1");
      var answers = new ArrayList<HttpResponse<String>>();
      for (var password : List.of("secret of ann", "wrong")) {
        var login = "{\"name\": \"ann\", \"secret\": \"%s\", \"code\": \"\"}".formatted(password);
        answers.add(
            http.send(
                session.copy().POST(HttpRequest.BodyPublishers.ofString(login)).build(),
                HttpResponse.BodyHandlers.ofString()));
      }
      assertThat(answers.getLast().statusCode()).isEqualTo(403);
      var granted = answers.getFirst().headers().firstValue("x-ninebark-login").orElseThrow();
      var view =
          http.send(
              session.header("x-ninebark-login", granted).build(),
              HttpResponse.BodyHandlers.ofString());
      assertThat(view.body()).contains(":federated-user/ldap/ann");
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  @Test
  void an_account_cannot_lock_a_person_out_of_the_console_by_a_key_with_that_name()
      throws Exception {
    var secrets = new SecretBox(RootKeys.of(new byte[RootKeys.KEY_BYTES]));
    var _ =
        store
            .identities()
            .change(
                TestStore.OTHER,
                draft -> {
                  var user = new IamResource.User();
                  user.keys.add(
                      IamResource.UserKey.of(
                          "ANN",
                          "key-secret",
                          true,
                          Instant.now(),
                          IamResource.KeyLimits.NONE,
                          secrets));
                  draft.addWithDerivedId(user, "squatter", Instant.now());
                  return user;
                });
    var admin = store.admin(Map.of());
    try (var http = HttpClient.newHttpClient()) {
      var session =
          HttpRequest.newBuilder(
                  URI.create("http://127.0.0.1:" + admin.address().getPort() + "/console/session"))
              .header("x-ninebark-console", "1");
      var statuses = new ArrayList<Integer>();
      for (var secret : List.of("secret of ann", "key-secret", "wrong")) {
        var login = "{\"name\": \"ANN\", \"secret\": \"%s\"}".formatted(secret);
        var request = session.POST(HttpRequest.BodyPublishers.ofString(login)).build();
        statuses.add(http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() / 100);
      }
      assertThat(statuses).containsExactly(2, 2, 4);
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  @Test
  void a_grant_to_a_person_does_not_widen_the_policy_of_a_session() throws Exception {
    var grant =
        """
        {"Statement": {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::%s",
          "Principal": {"AWS": "arn:aws:sts::%s:federated-user/ldap/ann"}}}
        """
            .formatted(BUCKET, TestStore.ROOT.number());
    assertThat(SignedHttp.root(store).put("/" + BUCKET + "?policy", grant).status()).isEqualTo(204);
    var limit =
        """
        {"Statement": {"Effect": "Allow", "Action": "s3:PutObject", "Resource": "*"}}
        """;
    var login =
        "Action=AssumeRoleWithLDAPIdentity&LDAPUsername=ann&LDAPPassword=secret+of+ann&Policy=";
    var response =
        SignedHttp.anonymous(store)
            .post("/?" + login + URLEncoder.encode(limit, StandardCharsets.UTF_8), "");

    try (var whole = s3(login(store, "ann", "secret of ann"));
        var limited = s3(response.text())) {
      assertThat(whole.listObjectsV2(r -> r.bucket(BUCKET)).name()).isEqualTo(BUCKET);
      assertThatThrownBy(() -> limited.listObjectsV2(r -> r.bucket(BUCKET)))
          .hasMessageContaining("not authorized");
    }
  }

  @Test
  void all_entrances_and_all_spellings_of_a_name_share_one_limit_of_failed_logins()
      throws Exception {
    var admin = store.admin(Map.of());
    var loopback = Optional.of(InetAddress.getLoopbackAddress());
    try (var http = HttpClient.newHttpClient()) {
      var console =
          HttpRequest.newBuilder(
                  URI.create("http://127.0.0.1:" + admin.address().getPort() + "/console/session"))
              .header("x-ninebark-console", "1")
              .POST(HttpRequest.BodyPublishers.ofString("{\"name\": \"Eve\", \"secret\": \"x\"}"))
              .build();
      for (int count = 0; count < 5; count++) {
        assertThat(login(store, "EVE" + " ".repeat(count), "x")).contains("InvalidIdentityToken");
        assertThat(http.send(console, HttpResponse.BodyHandlers.discarding()).statusCode())
            .isEqualTo(403);
      }

      assertThat(login(store, "eve", "x")).contains("Throttling");
      assertThat(http.send(console, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(503);
      assertThatThrownBy(() -> store.explainer().logins().explainPassword(loopback, "eve", "x"))
          .hasMessageContaining("Too many failed logins");
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  /** Normalizing such a text, only to count its failure, took a second if it had many accents. */
  @Test
  void a_text_that_is_too_long_for_a_name_is_refused_before_it_is_normalized() throws Exception {
    for (int count = 0; count < 10; count++) {
      assertThat(login(store, "fay" + " ".repeat(300), "x")).contains("InvalidIdentityToken");
    }

    assertThat(login(store, "fay", "x")).contains("InvalidIdentityToken");
    assertThat(login(store, "\u0301\u0316".repeat(300), "x")).contains("Throttling");
  }

  @Test
  void wrong_and_missing_passwords_and_users_without_groups_are_refused() throws Exception {
    for (var wrong :
        List.of(
            List.of("ann", "secret of ben"),
            List.of("ann", " "),
            List.of("nobody", "secret"),
            List.of("ann," + PEOPLE + "+uid=ann", "secret of ann"),
            List.of("*", "secret of ann"))) {
      assertThat(element(login(store, wrong.getFirst(), wrong.getLast()), "Code"))
          .as(wrong.toString())
          .isEqualTo("InvalidIdentityToken");
    }
    assertThat(element(login(store, "ann", ""), "Code")).isEqualTo("ValidationError");
    assertThat(element(login(store, "ben", "secret of ben"), "Code")).isEqualTo("AccessDenied");
  }

  @Test
  void start_tls_and_names_of_active_directory_work() throws Exception {
    try (var other = store("ldap", "%s@example.org");
        var client = iam(other)) {
      createArchivists(client);
      assertThat(element(login(other, "ann", "secret of ann"), "Arn"))
          .endsWith(":federated-user/ldap/ann");
      assertThat(element(login(other, "ann", "wrong"), "Code")).isEqualTo("InvalidIdentityToken");
    }
  }

  @Test
  void a_server_with_an_unknown_certificate_gets_no_password() throws Exception {
    for (var scheme : List.of("ldaps", "ldap")) {
      var port = directory.getListenPort(scheme);
      var unknown =
          new LdapConfig(
              scheme + "://127.0.0.1:" + port, "uid=%s," + PEOPLE, GROUPS, Optional.empty());
      // The certificate is for ldap.example.org and 127.0.0.1.
      var otherHost =
          new LdapConfig(
              scheme + "://localhost:" + port,
              "uid=%s," + PEOPLE,
              GROUPS,
              Optional.of(certificate));
      for (var config : List.of(unknown, otherHost)) {
        try (var other = store(config)) {
          assertThat(element(login(other, "ann", "secret of ann"), "Code"))
              .as(config.toString())
              .isEqualTo("IDPCommunicationError");
        }
      }
    }
  }
}
