package ninebark.gateway.services.iam;

import com.google.re2j.Pattern;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.gateway.access.identities.MfaCheck;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.xml.XmlWriter;

/**
 * One call of an action: its parameters, the identities that it reads and changes, and the response
 * that it writes. Threads: one.
 *
 * @param conditions the values that policies can test
 */
record Call(
    QueryParameters parameters,
    IdentityDraft draft,
    XmlWriter response,
    Principal.Authenticated caller,
    ConditionValues conditions,
    SecretBox secrets,
    MfaCheck mfa,
    Instant now) {
  private static final Pattern PATH = Pattern.compile("/|/[!-\\x7e]{1,510}/");
  private static final int MAX_PAGE = 1_000;
  private static final int DEFAULT_PAGE = 100;

  /** An action of IAM or STS. */
  interface Action {
    void run(Call call);
  }

  Optional<String> optional(String name) {
    return parameters.first(name).filter(value -> !value.isEmpty());
  }

  String required(String name) {
    return optional(name)
        .orElseThrow(() -> IamException.invalid("The parameter " + name + " is missing."));
  }

  /** Returns the name of an identity to create or find. */
  String name(Kind kind) {
    var parameter = kind.label + "Name";
    // Without a name, actions on users concern the caller.
    var name =
        optional(parameter)
            .or(() -> kind == Kind.USER ? caller.holder().userName() : Optional.empty())
            .orElseThrow(() -> IamException.invalid("The parameter " + parameter + " is missing."));
    return validName(parameter, name);
  }

  String validName(String parameter, String name) {
    if (!IamResource.isName(name)) {
      throw IamException.invalid(
          "The specified value for "
              + parameter
              + " is invalid. It must contain only alphanumeric characters and/or the following:"
              + " +=,.@_-");
    }
    return name;
  }

  String path(String parameter) {
    var path = optional(parameter).orElse("/");
    if (!PATH.matcher(path).matches()) {
      throw IamException.invalid(
          "The specified value for " + parameter + " is invalid. It must begin and end with /");
    }
    return path;
  }

  int number(String name, int fallback, int min, int max) {
    var text = optional(name);
    if (text.isEmpty()) {
      return fallback;
    }
    try {
      int number = Integer.parseInt(text.get());
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException notANumber) {
      // Reported below.
    }
    throw IamException.invalid(
        "The value of " + name + " must be a number from " + min + " to " + max + ".");
  }

  /** Returns the values of {@code name.member.1}, {@code name.member.2} and so on. */
  List<String> list(String name) {
    return IntStream.rangeClosed(1, MAX_PAGE)
        .mapToObj(number -> parameters.first(name + ".member." + number))
        .takeWhile(Optional::isPresent)
        .map(Optional::get)
        .toList();
  }

  Map<String, String> tags() {
    var tags = new LinkedHashMap<String, String>();
    for (int number = 1; number <= IamResource.MAX_TAGS + 1; number++) {
      var member = "Tags.member." + number;
      var key = parameters.first(member + ".Key");
      if (key.isEmpty()) {
        break;
      }
      var value = parameters.first(member + ".Value").orElse("");
      if (!IamResource.isTag(key.get(), value)) {
        throw IamException.invalid(IamResource.TAG_RULE);
      }
      tags.put(key.get(), value);
    }
    return tags;
  }

  void addTags(Map<String, String> tags) {
    tags.putAll(tags());
    if (tags.size() > IamResource.MAX_TAGS) {
      throw IamException.limitExceeded("Cannot exceed quota for tags: " + IamResource.MAX_TAGS);
    }
  }

  /** Returns the text of a policy parameter after checking it. */
  String policy(String name, PolicyKind kind, int maxCharacters) {
    var text = required(name);
    if (text.chars().filter(c -> !Character.isWhitespace(c)).count() > maxCharacters) {
      throw IamException.limitExceeded(
          "Maximum policy size of " + maxCharacters + " characters exceeded.");
    }
    var _ = IamResource.parsePolicy(kind, text);
    return text;
  }

  /** Writes a policy as IAM does, percent-encoded. */
  void writePolicy(String element, String text) {
    response.text(element, PercentCoding.encode(text));
  }

  void writeTime(String element, Instant time) {
    response.text(element, time.truncatedTo(ChronoUnit.SECONDS).toString());
  }

  void writeTags(Map<String, String> tags) {
    response.open("Tags");
    tags.forEach((key, value) ->
        response.open("member").text("Key", key).text("Value", value).close("member"));
    response.close("Tags");
  }

  /**
   * Writes a page of a list.
   *
   * @param name returns the name after which the next page continues
   */
  <T> void writePage(
      String element, List<T> all, Function<T, String> name, BiConsumer<XmlWriter, T> writer) {
    var page = page(all, name);
    response.open(element);
    for (var each : page.entries()) {
      writer.accept(response, each);
    }
    response.close(element);
    writeNext(page);
  }

  /**
   * A page of a list.
   *
   * @param last the name after which the next page continues; empty if this is the last page
   */
  record Page<T>(List<T> entries, Optional<String> last) {}

  /** Returns the requested page of a list, sorted by name. */
  <T> Page<T> page(List<T> all, Function<T, String> name) {
    var marker = optional("Marker").map(Call::decodeMarker).orElse("");
    int limit = number("MaxItems", DEFAULT_PAGE, 1, MAX_PAGE);
    var rest =
        all.stream()
            .filter(each -> name.apply(each).compareToIgnoreCase(marker) > 0)
            .sorted(Comparator.comparing(name, String.CASE_INSENSITIVE_ORDER))
            .toList();
    var page = rest.subList(0, Math.min(limit, rest.size()));
    return new Page<>(
        page,
        page.size() < rest.size() ? Optional.of(name.apply(page.getLast())) : Optional.empty());
  }

  /** Writes where the next page begins. */
  void writeNext(Page<?> page) {
    response.text("IsTruncated", page.last().isPresent());
    page.last().ifPresent(last -> response.text("Marker", encodeMarker(last)));
  }

  private static String encodeMarker(String name) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(name.getBytes(StandardCharsets.UTF_8));
  }

  private static String decodeMarker(String marker) {
    try {
      return new String(Base64.getUrlDecoder().decode(marker), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException invalid) {
      throw IamException.invalid("The value of Marker is invalid.");
    }
  }
}
