package ninebark.gateway.remote.copy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MinioLifecycleTest {
  private static final String RULES =
      """
      <LifecycleConfiguration><Rule><ID>all</ID><Status>Enabled</Status><Filter/>\
      <Expiration><Days>9</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>\
      <DelMarkerExpiration><Days>3</Days></DelMarkerExpiration></Rule>\
      <Rule><ID>old</ID><Status>Enabled</Status><Filter/>\
      <NoncurrentVersionExpiration><NoncurrentDays>5</NoncurrentDays></NoncurrentVersionExpiration></Rule>\
      </LifecycleConfiguration>
      """;

  @Test
  void without_versions_an_object_expires_as_usual() {
    var translated = MinioLifecycle.translate(RULES, false);
    assertThat(translated.lost()).isEmpty();
    assertThat(translated.document())
        .contains("<Expiration><Days>9</Days></Expiration></Rule>", "<ID>old</ID>");
    assertThat(MinioLifecycle.isNeeded(translated.document())).isFalse();
  }

  @Test
  void with_versions_an_object_expires_too_but_its_old_versions_stay() {
    var translated = MinioLifecycle.translate(RULES, true);
    assertThat(translated.lost()).containsExactly("rule all");
    assertThat(translated.document()).isEqualTo(MinioLifecycle.translate(RULES, false).document());
  }
}
