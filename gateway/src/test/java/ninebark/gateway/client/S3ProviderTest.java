package ninebark.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ProviderAccess;
import ninebark.storagenode.provider.ReadRefusedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Responses of a hostile provider. */
class S3ProviderTest {
  private static final String ENCODED = "<EncodingType>url</EncodingType>";
  private static final String EMPTY_PAGE = "<List><IsTruncated>false</IsTruncated></List>";

  private HttpServer server;

  private S3Provider responding(int status, String document) throws IOException {
    return responding(status, _ -> document);
  }

  private S3Provider responding(int status, UnaryOperator<String> documentByUri)
      throws IOException {
    return responding(_ -> status, documentByUri);
  }

  private S3Provider responding(
      ToIntFunction<String> statusByUri, UnaryOperator<String> documentByUri) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var uri = exchange.getRequestURI().toString();
            var document = documentByUri.apply(uri);
            exchange.sendResponseHeaders(statusByUri.applyAsInt(uri), document.length());
            exchange.getResponseBody().write(document.getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
    return new S3Provider(
        new ProviderAccess(
            "http://127.0.0.1:" + server.getAddress().getPort() + "/backup", "key", "secret"));
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @ParameterizedTest
  @CsvSource({
    "400, InvalidRequest, true",
    "403, InvalidObjectState, true",
    "403, InvalidAccessKeyId, false"
  })
  void an_offline_or_encrypted_object_is_damage_but_a_refused_key_is_not(
      int status, String code, boolean isDamage) throws IOException {
    try (var provider = responding(status, "<Error><Code>" + code + "</Code></Error>")) {
      assertThatThrownBy(() -> provider.read("name", 0, 1))
          .hasMessageContaining(code)
          .matches(failure -> (failure instanceof DamagedObjectException) == isDamage);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "10000-01-01T00:00:00Z",
        "+10000-01-01T00:00:00Z",
        "9999-12-31T23:59:59-12:00",
        "+99999999999-01-01T00:00:00Z",
        "-0001-01-01T00:00:00Z"
      })
  void a_date_that_a_provider_cannot_store_is_no_lock(String date) throws IOException {
    try (var provider = responding(200, retention(date))) {
      assertThat(provider.lockedUntil("name", Optional.empty())).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"soon", "2030-13-45T99:00:00Z", "2030-01-01", "2030-01-01T00:00:00+99:00"})
  void a_malformed_date_fails_only_its_request(String date) throws IOException {
    try (var provider = responding(200, retention(date))) {
      assertThatThrownBy(() -> provider.lockedUntil("name", Optional.empty()))
          .isInstanceOf(IOException.class);
    }
  }

  private static String retention(String date) {
    return "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>"
        .formatted(date);
  }

  @Test
  void a_version_whose_header_has_a_control_character_is_refused_so_that_others_are_tried()
      throws IOException {
    try (var provider = responding(200, "real")) {
      server.createContext(
          "/backup/planted",
          exchange -> {
            try (exchange) {
              exchange.getResponseHeaders().add("Cache-Control", "a\u0001b");
              exchange.sendResponseHeaders(200, -1);
            }
          });
      assertThatThrownBy(() -> provider.read("planted", 0, 4))
          .isInstanceOf(ReadRefusedException.class)
          .hasMessageContaining("planted: the response is not valid")
          .hasMessageNotContaining("\u0001");
      assertThat(provider.read("other", 0, 4)).asString().isEqualTo("real");
    }
  }

  @ParameterizedTest
  @CsvSource({"5, expected at most 4", "2000000000, expected shorter ones"})
  void an_oversized_response_is_the_refusal_of_that_version(int length, String reason)
      throws IOException {
    try (var provider = responding(200, "real")) {
      server.createContext(
          "/backup/planted",
          exchange -> {
            try (exchange) {
              exchange.sendResponseHeaders(200, length);
              var piece = new byte[1 << 20];
              for (int left = length; left > 0; left -= piece.length) {
                exchange.getResponseBody().write(piece, 0, Math.min(left, piece.length));
              }
            }
          });
      assertThatThrownBy(() -> provider.read("planted", 0, 4))
          .isInstanceOf(ReadRefusedException.class)
          .hasMessageContaining(reason);
      assertThat(provider.read("other", 0, 4)).asString().isEqualTo("real");
    }
  }

  @ParameterizedTest
  @CsvSource({"200, true", "403, false"})
  void a_dropped_connection_is_the_refusal_of_a_version_if_the_provider_still_lists_it(
      int listingStatus, boolean isRefusal) throws IOException {
    try (var provider =
        responding(
            uri -> uri.contains("versions") ? listingStatus : 200,
            _ ->
                "<R><ObjectLockEnabled>Enabled</ObjectLockEnabled><Version><Key>planted</Key></Version></R>")) {
      server.createContext(
          "/backup/planted",
          exchange -> {
            exchange.sendResponseHeaders(200, 4);
            exchange.getResponseBody().write(0);
            exchange.getResponseBody().flush();
            throw new IOException("the server closes the connection");
          });
      assertThat(provider.hasObjectLock()).isTrue();
      assertThatThrownBy(() -> provider.read("planted", 0, 4))
          .isInstanceOf(IOException.class)
          .matches(failure -> (failure instanceof ReadRefusedException) == isRefusal);
    }
  }

  private static List<String> versions(S3Provider provider) throws IOException {
    var seen = new ArrayList<String>();
    provider.forEach("", "", object -> seen.add(object.name() + object.version().orElseThrow()));
    return seen;
  }

  /** Returns a page with two versions, which names the last key as its marker. */
  private static String page(String encoding, boolean isTruncated, String first, String last) {
    var version = "<Version><Key>%s</Key><VersionId>%d</VersionId><Size>1</Size></Version>";
    return "<List><Status>Enabled</Status>%s<IsTruncated>%s</IsTruncated><NextKeyMarker>%s</NextKeyMarker>%s%s</List>"
        .formatted(
            encoding, isTruncated, last, version.formatted(first, 1), version.formatted(last, 2));
  }

  @Test
  void a_listing_has_all_versions_of_a_name_that_spans_pages() throws IOException {
    try (var provider =
        responding(
            200,
            uri ->
                uri.contains("key-marker")
                    ? page("", false, "b", "c")
                    : page("", true, "a", "b"))) {
      assertThat(versions(provider)).containsExactly("a1", "b2", "b1", "c2");
    }
  }

  /**
   * The first page ends with a planted version of {@code b}, and the second page skips the real
   * version, as it does at MinIO if an intruder moves the page's last entry in between.
   *
   * @param ofName the entries that a listing of only that name has, each as its kind and its id
   */
  @ParameterizedTest
  @CsvSource({
    "Version 2, false",
    "Version 2;Version 3, true",
    "Version 2;DeleteMarker 3, true",
    "Version 3, true",
    "DeleteMarker 2, true"
  })
  void the_last_version_of_a_page_counts_as_hidden_unless_its_name_has_no_other(
      String ofName, boolean isHidden) throws IOException {
    var entries =
        ofName
            .replaceAll("(\\w+) (\\d)", "<$1><Key>b</Key><VersionId>$2</VersionId></$1>")
            .replace(";", "");
    try (var provider =
        responding(
            200,
            uri ->
                uri.contains("prefix=b")
                    ? "<List>" + entries + "</List>"
                    : uri.contains("key-marker")
                        ? page(ENCODED, false, "c", "d")
                        : page(ENCODED, true, "a", "b"))) {
      var hidden = new ArrayList<Boolean>();
      provider.forEach("", "", object -> hidden.add(object.isHidden()));
      assertThat(hidden).containsExactly(false, isHidden, false, false);
    }
  }

  /**
   * Returns a provider whose second page is empty, as at MinIO if the folder is hidden just for
   * that request.
   *
   * @param overlapping the page behind the first version
   */
  private S3Provider withEmptySecondPage(String overlapping) throws IOException {
    return responding(
        200,
        uri ->
            uri.endsWith("key-marker=a&version-id-marker=1")
                ? overlapping
                : uri.contains("key-marker") ? EMPTY_PAGE : page(ENCODED, true, "a", "b"));
  }

  @Test
  void a_folder_that_is_hidden_for_one_page_does_not_lose_its_last_names() throws IOException {
    try (var provider = withEmptySecondPage(page(ENCODED, false, "b", "c"))) {
      assertThat(versions(provider)).contains("a1", "b2", "c2");
    }
  }

  @Test
  void a_listing_fails_if_the_versions_of_its_previous_page_stay_hidden() throws IOException {
    try (var provider = withEmptySecondPage(EMPTY_PAGE)) {
      assertThatThrownBy(() -> versions(provider)).hasMessageContaining("no longer lists");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_empty_page_is_the_end_if_an_overlapping_page_has_nothing_new(boolean isTruncated)
      throws IOException {
    var last =
        "<List><IsTruncated>%s</IsTruncated><NextKeyMarker>b</NextKeyMarker>"
            + "<Version><Key>b</Key><VersionId>2</VersionId><Size>1</Size></Version></List>";
    try (var provider = withEmptySecondPage(last.formatted(isTruncated))) {
      assertThat(versions(provider)).containsExactly("a1", "b2");
    }
  }

  @Test
  void a_listing_asks_for_encoded_names_and_continues_behind_a_control_character()
      throws IOException {
    try (var provider =
        responding(
            200,
            uri ->
                uri.endsWith("key-marker=b%01%20%2B")
                    ? page(ENCODED, false, "c%2Fd", "e")
                    : page(
                        uri.contains("encoding-type=url") ? ENCODED : "", true, "a", "b%01+%2B"))) {
      assertThat(versions(provider)).containsExactly("a1", "b\u0001 +2", "c/d1", "e2");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"&#x1;", "&#x1F;", "&#11;", "&#xFFFF;", "\u0001"})
  void a_control_character_hides_no_other_name_at_a_provider_that_does_not_encode(String planted)
      throws IOException {
    try (var provider =
        responding(
            200, uri -> page("", false, uri.contains("?versioning") ? "a" : "a" + planted, "b"))) {
      assertThat(versions(provider)).containsExactly("a 1", "b2");
    }
  }

  @Test
  void a_second_listing_has_versions_although_the_setting_is_no_longer_shown() throws IOException {
    var setting = new AtomicReference<>("<Status>Enabled</Status>");
    var page =
        "<List>%s<IsTruncated>false</IsTruncated>"
            + "<Version><Key>a</Key><VersionId>1</VersionId><Size>1</Size></Version>"
            + "<Contents><Key>a</Key><Size>1</Size></Contents></List>";
    try (var provider = responding(200, _ -> page.formatted(setting.get()))) {
      var first = versions(provider);
      setting.set("");
      assertThat(versions(provider)).isEqualTo(first);
    }
  }

  /**
   * Returns a provider that has the object {@code a}, and the object {@code b} behind a delete
   * marker.
   *
   * @param setting the status and the error code for the bucket's settings
   * @param versions the same for the listing of versions; or {@code 200 Ignored} for a provider
   *     that sends the plain listing instead
   */
  private S3Provider refusing(String setting, String versions) throws IOException {
    UnaryOperator<String> outcome =
        uri ->
            uri.contains("list-type")
                ? "200 Ignored"
                : uri.contains("?versions") ? versions : setting;
    return responding(
        uri -> Integer.parseInt(outcome.apply(uri).substring(0, 3)),
        uri ->
            switch (outcome.apply(uri).substring(4)) {
              case "OK" -> page("", false, "a", "b");
              case "Ignored" ->
                  "<List><IsTruncated>false</IsTruncated><Contents><Key>a</Key><Size>1</Size></Contents></List>";
              case String code -> "<Error><Code>" + code + "</Code></Error>";
            });
  }

  @ParameterizedTest
  @ValueSource(strings = {"403 AccessDenied", "400 ExpiredToken"})
  void a_refused_setting_hides_neither_versions_nor_object_lock(String refusal) throws IOException {
    try (var provider = refusing(refusal, "200 OK")) {
      assertThat(versions(provider)).containsExactly("a1", "b2");
      assertThatThrownBy(provider::hasObjectLock).hasMessageContaining(refusal.substring(4));
    }
  }

  @Test
  void a_key_that_may_see_neither_the_setting_nor_the_versions_suffices_only_for_a_tier()
      throws IOException {
    try (var provider = refusing("403 AccessDenied", "403 AccessDenied")) {
      assertThat(provider.search("", "", object -> Optional.of(object.name()))).contains("a");
      provider.requireAllVersions();
      assertThatThrownBy(() -> provider.forEach("", "", _ -> {}))
          .hasMessageContaining("s3:GetBucketVersioning");
      assertThatThrownBy(provider::hasObjectLock).hasMessageContaining("AccessDenied");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "501 NotImplemented, 403 AccessDenied",
    "405 MethodNotAllowed, 403 AccessDenied",
    "400 InvalidArgument, 403 AccessDenied",
    "404 NoSuchKey, 403 AccessDenied",
    "403 AccessDenied, 501 NotImplemented",
    "403 AccessDenied, 200 Ignored"
  })
  void a_provider_without_versioning_is_listed_and_has_no_object_lock(
      String setting, String versions) throws IOException {
    try (var provider = refusing(setting, versions)) {
      provider.requireAllVersions();
      var names = new ArrayList<String>();
      provider.forEach("", "", object -> names.add(object.name()));
      assertThat(names).containsExactly("a");
      assertThat(provider.hasObjectLock()).isFalse();
    }
  }

  @Test
  void a_page_that_planted_versions_have_made_too_large_is_listed_in_shorter_pages()
      throws IOException {
    try (var provider = responding(200, "")) {
      server.removeContext("/");
      server.createContext(
          "/",
          exchange -> {
            try (exchange) {
              var uri = exchange.getRequestURI().toString();
              exchange.sendResponseHeaders(200, 0);
              var body = exchange.getResponseBody();
              body.write(page(ENCODED, false, "a", "b").getBytes(StandardCharsets.UTF_8));
              var padding = " ".repeat(1 << 20).getBytes(StandardCharsets.UTF_8);
              while (uri.contains("?versions") && !uri.contains("max-keys")) {
                body.write(padding);
              }
            }
          });

      assertThat(versions(provider)).containsExactly("a1", "b2");
    }
  }

  @Test
  void only_a_page_without_a_successor_counts_as_listed_at_once() throws IOException {
    try (var provider =
        responding(200, uri -> page(ENCODED, !uri.endsWith("key-marker=a"), "b", "c"))) {
      assertThat(provider.listAtOnce("", "")).isEmpty();
      assertThat(provider.listAtOnce("", "a").orElseThrow()).hasSize(2);
    }
  }

  @Test
  void a_listing_that_repeats_its_page_fails() throws IOException {
    try (var provider =
        responding(
            200,
            "<List><IsTruncated>true</IsTruncated><NextContinuationToken>a</NextContinuationToken></List>")) {
      assertThatThrownBy(() -> versions(provider)).hasMessageContaining("without an end");
    }
  }
}
