package ninebark.gateway.services.iam;

import com.google.re2j.Pattern;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.gateway.access.federation.TokenVerifier;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.Ids;
import ninebark.gateway.services.iam.Call.Action;
import ninebark.storagenode.text.Texts;

/**
 * The actions of IAM on OpenID Connect providers.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateOpenIDConnectProvider.html">
 *     CreateOpenIDConnectProvider</a>
 */
final class ProviderActions {
  static final String ARN_PARAMETER = "OpenIDConnectProviderArn";

  private static final int MAX_PROVIDERS = 100;
  private static final int MAX_CLIENTS = 100;
  private static final int MAX_THUMBPRINTS = 5;
  private static final int MAX_CHARACTERS = 255;
  private static final Pattern THUMBPRINT = Pattern.compile("[0-9a-fA-F]{40}");

  /**
   * Names of providers. Condition keys begin with them, so that a name such as "aws" could imitate
   * keys of this store.
   */
  private static final Pattern NAME =
      Pattern.compile("localhost|[^\\x00- '\"<>*$\\x7F-\\x{10FFFF}]*[./:].*");

  private ProviderActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("CreateOpenIDConnectProvider", ProviderActions::create);
    actions.put("GetOpenIDConnectProvider", ProviderActions::get);
    actions.put("ListOpenIDConnectProviders", ProviderActions::list);
    actions.put(
        "DeleteOpenIDConnectProvider",
        call -> call.draft().delete(Kind.PROVIDER, existing(call).name));
    actions.put(
        "AddClientIDToOpenIDConnectProvider",
        call -> {
          var clients = edited(call).clientIds;
          clients.add(call.required("ClientID"));
          checkClients(clients);
        });
    actions.put(
        "RemoveClientIDFromOpenIDConnectProvider",
        call -> edited(call).clientIds.remove(call.required("ClientID")));
    actions.put(
        "UpdateOpenIDConnectProviderThumbprint",
        call -> {
          var provider = edited(call);
          provider.thumbprints.clear();
          provider.thumbprints.addAll(thumbprints(call));
        });
    actions.put("TagOpenIDConnectProvider", call -> call.addTags(edited(call).tags));
    actions.put(
        "UntagOpenIDConnectProvider",
        call -> call.list("TagKeys").forEach(edited(call).tags::remove));
    actions.put(
        "ListOpenIDConnectProviderTags",
        call -> {
          call.writeTags(existing(call).tags);
          call.response().text("IsTruncated", false);
        });
  }

  private static void create(Call call) {
    var url = call.required("Url");
    var provider = new IamResource.Provider();
    provider.name = IamResource.Provider.nameOf(url);
    if (url.length() > MAX_CHARACTERS
        || !TokenVerifier.isAllowed(url)
        || !NAME.matcher(provider.name).matches()) {
      throw new IamException(
          400,
          "InvalidInput",
          "The Url of the provider must begin with https:// and have no query. Only a provider on"
              + " the store's own machine may have http://.");
    }
    if (call.draft().has(Kind.PROVIDER, provider.name)) {
      throw IamException.exists("Provider with url " + url + " already exists.");
    }
    if (call.draft().list(Kind.PROVIDER).size() >= MAX_PROVIDERS) {
      throw IamException.limitExceeded(
          "Cannot exceed quota for OpenIdConnectProvidersPerAccount: " + MAX_PROVIDERS);
    }
    provider.url = url;
    provider.id = Ids.unique(Kind.PROVIDER);
    provider.created = call.now();
    provider.clientIds.addAll(call.list("ClientIDList"));
    checkClients(provider.clientIds);
    provider.thumbprints.addAll(thumbprints(call));
    call.addTags(provider.tags);
    call.draft().add(provider);
    call.response().text(ARN_PARAMETER, provider.arn(call.draft().account()));
    call.writeTags(provider.tags);
  }

  private static void checkClients(Set<String> clients) {
    if (clients.size() > MAX_CLIENTS) {
      throw IamException.limitExceeded(
          "Cannot exceed quota for ClientIdsPerOpenIdConnectProvider: " + MAX_CLIENTS);
    }
    if (clients.stream().anyMatch(client -> client.length() > MAX_CHARACTERS)) {
      throw IamException.invalid("A client ID must have at most 255 characters.");
    }
  }

  private static List<String> thumbprints(Call call) {
    var thumbprints = call.list("ThumbprintList").stream().filter(each -> !each.isEmpty()).toList();
    if (thumbprints.size() > MAX_THUMBPRINTS
        || !thumbprints.stream().allMatch(each -> THUMBPRINT.matcher(each).matches())) {
      throw IamException.invalid(
          "ThumbprintList must have up to 5 SHA-1 fingerprints of 40 hexadecimal digits.");
    }
    return thumbprints.stream().map(each -> Texts.lowerCase(each)).toList();
  }

  private static void get(Call call) {
    var provider = existing(call);
    call.response().text("Url", Texts.withoutPrefix("https://", provider.url));
    call.writeTime("CreateDate", provider.created);
    writeList(call, "ClientIDList", provider.clientIds);
    writeList(call, "ThumbprintList", provider.thumbprints);
    call.writeTags(provider.tags);
  }

  private static void writeList(Call call, String element, Set<String> values) {
    call.response().open(element);
    values.forEach(value -> call.response().text("member", value));
    call.response().close(element);
  }

  private static void list(Call call) {
    call.response().open("OpenIDConnectProviderList");
    for (var each : call.draft().list(Kind.PROVIDER)) {
      call.response().open("member").text("Arn", each.arn(call.draft().account())).close("member");
    }
    call.response().close("OpenIDConnectProviderList");
  }

  private static IamResource.Provider existing(Call call) {
    return (IamResource.Provider) call.draft().get(Kind.PROVIDER, name(call));
  }

  private static IamResource.Provider edited(Call call) {
    return (IamResource.Provider) call.draft().edit(Kind.PROVIDER, name(call));
  }

  private static String name(Call call) {
    var arn = call.required(ARN_PARAMETER);
    var prefix = IamResource.Provider.arnPrefix(call.draft().account());
    if (!arn.startsWith(prefix)) {
      throw IamException.noSuchEntity("OpenIDConnect Provider not found for arn " + arn);
    }
    return arn.substring(prefix.length());
  }
}
