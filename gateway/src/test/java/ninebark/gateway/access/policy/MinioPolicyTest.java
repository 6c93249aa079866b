package ninebark.gateway.access.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

class MinioPolicyTest {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final List<String> missing = new ArrayList<>();

  private String translated(String statement) {
    var policy = JSON.readTree("{\"Statement\": [%s]}".formatted(statement.replace('\'', '"')));
    return MinioPolicy.translate(policy, missing::add)
        .get("Statement")
        .get(0)
        .toString()
        .replace('"', '\'');
  }

  @Test
  void rights_on_all_objects_of_a_bucket_include_the_bucket() {
    assertThat(
            translated(
                "{'Effect': 'Allow', 'Action': 's3:*',"
                    + " 'Resource': ['arn:aws:s3:::a/*', 'arn:aws:s3:::b/c/*']}"))
        .isEqualTo(
            "{'Effect':'Allow','Action':['s3:*'],"
                + "'Resource':['arn:aws:s3:::a/*','arn:aws:s3:::a','arn:aws:s3:::b/c/*']}");
    assertThat(missing).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Allow | StringNotEquals | {'StringEquals':{'aws:PrincipalType':'User'}}
          Deny  | StringNotEquals |
          Deny  | StringEquals    | {'StringNotEquals':{'aws:PrincipalType':'User'}}
          """)
  void sessions_get_no_rights_by_unknown_conditions_but_prohibitions(
      String effect, String operator, String condition) {
    var policy =
        "{'Effect': '%s', 'Action': 's3:PutObject', 'Resource': 'arn:aws:s3:::a/b', 'Condition': {'%s': {'jwt:sub': 'x'}}}"
            .formatted(effect, operator);
    assertThat(translated(policy))
        .isEqualTo(
            "{'Effect':'%s','Action':['s3:PutObject'],'Resource':['arn:aws:s3:::a/b']%s}"
                .formatted(effect, condition == null ? "" : ",'Condition':" + condition));
    assertThat(missing).containsOnly("jwt:sub");
  }

  @Test
  void conditions_on_keys_of_minio_hold_as_for_users_with_permanent_keys() {
    var read = "'Action': 's3:PutObject', 'Resource': 'arn:aws:s3:::a/b'";
    var policy =
        JSON.readTree(
            ("{'Statement': ["
                    + "{'Sid': 'never', 'Effect': 'Allow', "
                    + read
                    + ", 'Condition': {'StringEquals': {'jwt:sub': 'x'}}},"
                    + "{'Sid': 'always', 'Effect': 'Deny', "
                    + read
                    + ", 'Condition': {'StringNotEquals': {'jwt:sub': 'x', 'aws:username':"
                    + " 'y'}}},{'Sid': 'home', 'Effect': 'Allow', 'Action': 's3:PutObject',"
                    + " 'Resource': ['arn:aws:s3:::${jwt:sub}/*',"
                    + " 'arn:aws:s3:::${aws:username}/c']}]}")
                .replace('\'', '"'));
    var translated = MinioPolicy.translate(policy, missing::add).get("Statement");
    assertThat(
            List.of(
                translated.get(0).get("Sid").stringValue(),
                translated.get(1).get("Sid").stringValue()))
        .containsExactly("always", "home");
    assertThat(translated.get(0).get("Condition").toString())
        .isEqualTo("{\"StringNotEquals\":{\"aws:username\":\"y\"}}");
    assertThat(translated.get(1).get("Resource").toString())
        .isEqualTo("[\"arn:aws:s3:::${aws:username}/c\"]");
    assertThat(missing).containsOnly("jwt:sub", "arn:aws:s3:::${jwt:sub}/*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Deny  | s3:*  | Resource    | arn:aws:s3:::home/${jwt:sub}/*
          Allow | s3:*  | Resource    | arn:aws:s3:::home/${jwt:sub}/*
          Allow | s3:*  | NotResource | arn:aws:s3:::home/${jwt:sub}/*
          Allow | kms:* | Resource    | arn:minio:kms:::mine
          """)
  void a_resource_without_a_counterpart_is_reported(
      String effect, String action, String field, String resource) {
    var policy =
        "{'Statement': {'Effect': '%s', 'Action': '%s', '%s': '%s'}}"
            .formatted(effect, action, field, resource);

    var _ = MinioPolicy.translate(JSON.readTree(policy.replace('\'', '"')), missing::add);

    assertThat(missing).containsExactly(resource);
  }

  @ParameterizedTest
  @CsvSource({"Deny, Resource", "Allow, NotResource"})
  void a_restriction_with_an_unknown_variable_holds_for_all_its_values(
      String effect, String field) {
    var statement =
        "{'Effect':'%s','Action':['s3:PutObject'],'%s':['arn:aws:s3:::%s/${aws:username}']}";

    assertThat(translated(statement.formatted(effect, field, "home-${jwt:sub}")))
        .isEqualTo(statement.formatted(effect, field, "home-*"));
  }

  @Test
  void a_text_that_is_no_json_is_left_for_the_parser_to_refuse() {
    assertThat(MinioPolicy.translate("{")).isEqualTo("{");
  }

  @Test
  void empty_lists_of_exceptions_are_none() {
    assertThat(
            translated(
                "{'Effect': 'Allow', 'Action': 's3:PutObject', 'NotAction': [],"
                    + " 'Resource': 'arn:aws:s3:::a/b', 'NotResource': []}"))
        .isEqualTo("{'Effect':'Allow','Action':['s3:PutObject'],'Resource':['arn:aws:s3:::a/b']}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          null                              | true
          {}                                | true
          {"Version":"","Statement":null}   | true
          {"Version":"","Statement":[]}     | true
          "readonly"                        | false
          []                                | false
          {"Statement":"readonly"}          | false
          {"Version":1,"Statement":[]}      | false
          """)
  void only_an_empty_document_does_not_limit_a_key(String policy, boolean isNone) {
    assertThat(MinioPolicy.isNone(JSON.readTree(policy))).isEqualTo(isNone);
  }

  @Test
  void rights_on_the_server_have_the_actions_of_this_store() {
    assertThat(translated("{'Effect': 'Allow', 'Action': ['admin:*']}"))
        .isEqualTo("{'Effect':'Allow','Action':['iam:*','ninebark:*'],'Resource':'*'}");
    assertThat(missing).isEmpty();
    assertThat(translated("{'Effect': 'Allow', 'Action': ['admin:ServerTrace']}"))
        .isEqualTo("{'Effect':'Allow','Action':['admin:ServerTrace'],'Resource':'*'}");
    assertThat(missing).containsExactly("admin:ServerTrace");
  }

  @Test
  void the_right_to_read_objects_includes_their_versions() {
    assertThat(translated("{'Effect': 'Allow', 'Action': 's3:GetObject', 'Resource': '*'}"))
        .contains("'Action':['s3:GetObject','s3:GetObjectVersion']");
  }

  @Test
  void the_right_to_list_objects_includes_their_versions() {
    assertThat(translated("{'Effect': 'Allow', 'Action': 's3:ListBucket', 'Resource': '*'}"))
        .contains("'Action':['s3:ListBucket','s3:ListBucketVersions']");
    assertThat(translated("{'Effect': 'Deny', 'Action': 's3:ListBucket', 'Resource': '*'}"))
        .contains("'Action':['s3:ListBucket']");
  }

  @Test
  void an_action_without_counterpart_never_adds_rights() {
    assertThat(translated("{'Effect': 'Deny', 'Action': 'admin:ConfigUpdate'}"))
        .contains("'Action':['admin:ConfigUpdate','iam:*','ninebark:*']");
    assertThat(translated("{'Effect': 'Allow', 'NotAction': 'admin:ConfigUpdate'}"))
        .contains("'NotAction':['admin:ConfigUpdate','iam:*','ninebark:*']");
    assertThat(translated("{'Effect': 'Deny', 'NotAction': 'admin:ConfigUpdate'}"))
        .contains("'NotAction':['admin:ConfigUpdate']");
  }

  @Test
  void actions_on_the_server_never_extend_rights_on_objects() {
    var photos = "'Resource': 'arn:aws:s3:::photos/*'}";
    for (var actions :
        List.of("'Action': ['s3:GetObject', 'admin:*'], ", "'NotAction': ['admin:*'], ")) {
      assertThat(translated("{'Effect': 'Allow', " + actions + photos))
          .endsWith("'Resource':['arn:aws:s3:::photos/*','arn:aws:s3:::photos']}");
      assertThat(translated("{'Effect': 'Deny', " + actions + photos)).endsWith("'Resource':'*'}");
    }
  }
}
