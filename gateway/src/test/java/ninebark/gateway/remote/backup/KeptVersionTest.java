package ninebark.gateway.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpHeaders;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import org.junit.jupiter.api.Test;

class KeptVersionTest {
  private static final Instant NOW = Instant.parse("2026-12-22T00:00:00Z");
  private static final ListedVersion VERSION =
      new ListedVersion(
          "key",
          "0123456789abcdef",
          false,
          "etag-2",
          5,
          Instant.parse("2026-01-02T03:04:05.678Z"),
          "");

  private static S3Client.Response<Void> response(Headers kept, long bytes) {
    var headers = new HashMap<String, List<String>>();
    for (int at = 0; at < kept.count(); at++) {
      headers.put(kept.name(at), List.of(kept.value(at)));
    }
    headers.put("content-length", List.of(Long.toString(bytes)));
    headers.put("etag", List.of("\"other\""));
    return new S3Client.Response<>(HttpHeaders.of(headers, (_, _) -> true), null);
  }

  @Test
  void the_original_id_time_and_etag_come_back() throws Exception {
    var kept = KeptVersion.headers(VERSION, Headers.EMPTY, Optional.of("id"));
    var copy = new ListedVersion("key", "there", false, "", 0, NOW, "");
    long encrypted = BackupCipher.encryptedPosition(VERSION.bytes(), VERSION.bytes());
    var found = KeptVersion.of(copy, response(kept, encrypted));
    assertThat(found.original()).isEqualTo(VERSION);
    assertThat(found.copy().etag()).isEqualTo("other");
    assertThat(found.encryption()).contains("id");
  }

  @Test
  void a_lock_is_metadata_there_and_ends_in_time() {
    var attributes =
        Headers.builder()
            .add("x-amz-meta-by", "me")
            .add("x-amz-object-lock-mode", "COMPLIANCE")
            .add("x-amz-object-lock-retain-until-date", "2027-01-01T00:00:00Z")
            .add("x-amz-object-lock-legal-hold", "ON")
            .build();
    var kept = KeptVersion.headers(VERSION, attributes, Optional.empty());
    assertThat(kept.has("x-amz-object-lock-mode")).isFalse();
    assertThat(map(KeptVersion.restored(kept, NOW))).isEqualTo(map(attributes));
    assertThat(map(KeptVersion.restored(kept, NOW.plusSeconds(100L * 86_400))))
        .isEqualTo(Map.of("x-amz-meta-by", "me", "x-amz-object-lock-legal-hold", "ON"));
  }

  private static Map<String, String> map(Headers headers) {
    var map = new HashMap<String, String>();
    for (int at = 0; at < headers.count(); at++) {
      map.put(headers.name(at), headers.value(at));
    }
    return map;
  }

  @Test
  void metadata_of_a_user_imitates_none_of_the_backup_and_comes_back() {
    var attributes =
        Headers.builder()
            .add("x-amz-meta-ninebark-lock-legal-hold", "ON")
            .add("x-amz-meta-ninebark-user-a", "b")
            .build();
    var kept = KeptVersion.headers(VERSION, attributes, Optional.empty());

    assertThat(map(KeptVersion.restored(kept, NOW))).isEqualTo(map(attributes));
  }
}
