package ninebark.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.gateway.access.federation.LdapConfig;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.http.message.PercentCoding;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;

/** Logins with the passwords of a real LDAP server, configured as USERS.md describes. */
@Tag("gate")
class LdapServerTest {
  private static final String USER = "uid=%s,ou=people,dc=example,dc=org";
  private static final String GROUPS = "ou=groups,dc=example,dc=org";
  private static final String ENTRIES =
      """
      dn: dc=example,dc=org
      objectClass: dcObject
      objectClass: organization
      dc: example
      o: Example

      dn: ou=people,dc=example,dc=org
      objectClass: organizationalUnit
      ou: people

      dn: ou=groups,dc=example,dc=org
      objectClass: organizationalUnit
      ou: groups

      dn: uid=ann,ou=people,dc=example,dc=org
      objectClass: inetOrgPerson
      uid: ann
      cn: Ann
      sn: Archer
      userPassword: secret of ann

      dn: cn=Archivists,ou=groups,dc=example,dc=org
      objectClass: groupOfNames
      cn: Archivists
      member: uid=ann,ou=people,dc=example,dc=org

      dn: cn=staff,ou=groups,dc=example,dc=org
      objectClass: posixGroup
      cn: staff
      gidNumber: 1000
      memberUid: ann
      """;

  @TempDir static Path folder;
  private static LdapServer server;

  @BeforeAll
  static void start() throws Exception {
    ClientTools.require("slapd", LdapServer.isInstalled());
    server = LdapServer.start(folder.resolve("ldap"), ENTRIES);
  }

  @AfterAll
  static void stop() {
    if (server != null) {
      server.close();
    }
  }

  private static LdapDirectory directory(String url, String groups, Path authority)
      throws Exception {
    return new LdapDirectory(new LdapConfig(url, USER, groups, Optional.of(authority)));
  }

  @Test
  void members_of_a_group_log_in_to_s3_and_to_the_console() throws Exception {
    var yaml =
        "gateway: {ldap: {url: \"%s\", user: \"%s\", groups: \"%s\", authority: \"%s\"}}\n"
            .formatted(server.ldaps(), USER, GROUPS, server.certificate());
    try (var store = TestStore.start(folder.resolve("data"), yaml);
        var iam =
            IamClient.builder()
                .endpointOverride(store.endpoint())
                .region(Region.AWS_GLOBAL)
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .credentialsProvider(
                    StaticCredentialsProvider.create(
                        AwsBasicCredentials.create(
                            StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY)))
                .build()) {
      iam.createGroup(r -> r.groupName("archivists"));
      iam.attachGroupPolicy(r ->
          r.groupName("archivists").policyArn("arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"));

      assertThat(keys(store, "secret of ann")).contains(":federated-user/ldap/ann</Arn>");
      assertThat(keys(store, "wrong")).contains("<Code>InvalidIdentityToken</Code>");
      assertThat(console(store, "secret of ann").statusCode()).isEqualTo(200);
      assertThat(console(store, "wrong").statusCode()).isEqualTo(403);

      assertThat(explain(store, "secret of ann"))
          .contains("ann may log in")
          .containsPattern("archivists +arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")
          .containsPattern("staff +no group of this name");
      assertThat(explain(store, "wrong")).contains("refused: The user name or password is wrong.");
    }
  }

  private static String explain(TestStore store, String password) throws Exception {
    var file = Files.writeString(folder.resolve("password"), password + "\n");
    return CommandOutput.printed(
        0, "explain", "login", "--user", "ann", file.toString(), "--admin", store.admin());
  }

  private static String keys(TestStore store, String password) throws Exception {
    var form =
        Map.of(
            "Action", "AssumeRoleWithLDAPIdentity",
            "Version", "2011-06-15",
            "LDAPUsername", "ann",
            "LDAPPassword", password);
    return post(
            HttpRequest.newBuilder(store.endpoint().resolve("/"))
                .header("content-type", "application/x-www-form-urlencoded"),
            PercentCoding.encodeForm(form))
        .body();
  }

  private static HttpResponse<String> console(TestStore store, String password) throws Exception {
    return post(
        HttpRequest.newBuilder(URI.create("http://" + store.admin() + "/console/session"))
            .header("x-ninebark-console", "1"),
        "{\"name\": \"ann\", \"secret\": \"%s\", \"code\": \"\"}".formatted(password));
  }

  private static HttpResponse<String> post(HttpRequest.Builder request, String body)
      throws Exception {
    try (var http = HttpClient.newHttpClient()) {
      return http.send(
          request.POST(HttpRequest.BodyPublishers.ofString(body)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  /** The names in posixGroup distinguish upper and lower case, those in a DN do not. */
  @Test
  void a_user_has_the_same_groups_however_the_name_is_typed() throws Exception {
    for (var url : new String[] {server.ldaps(), server.ldap()}) {
      var directory = directory(url, GROUPS, server.certificate());
      for (var name : new String[] {"ann", "Ann"}) {
        assertThat(directory.login(name, "secret of ann"))
            .as(url)
            .isEqualTo(new LdapDirectory.User("ann", Set.of("archivists", "staff")));
      }
      assertThatThrownBy(() -> directory.login("ann", "wrong"))
          .hasMessage("The user name or password is wrong.");
    }
  }

  @Test
  void the_file_with_the_certificate_may_contain_explanations() throws Exception {
    var explained =
        Files.writeString(
            folder.resolve("explained.pem"),
            "Certificate:\n    Data:\n        Version: 3 (0x2)\n"
                + Files.readString(server.certificate()));
    assertThat(directory(server.ldaps(), GROUPS, explained).login("ann", "secret of ann").name())
        .isEqualTo("ann");
  }

  @Test
  void a_wrong_configuration_does_not_look_like_a_wrong_password() throws Exception {
    var directory = directory(server.ldaps(), "ou=teams,dc=example,dc=org", server.certificate());
    assertThatThrownBy(() -> directory.login("ann", "secret of ann"))
        .hasMessageContaining("did not confirm the login");
  }
}
