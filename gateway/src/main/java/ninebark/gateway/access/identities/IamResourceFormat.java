package ninebark.gateway.access.identities;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import ninebark.storagenode.text.Texts;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The documents of identities in the index: JSON, whose fields are those of {@link IamResource}.
 */
public final class IamResourceFormat {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .changeDefaultVisibility(was ->
              was.withVisibility(PropertyAccessor.ALL, Visibility.NONE)
                  .withVisibility(PropertyAccessor.FIELD, Visibility.ANY)
                  .withVisibility(PropertyAccessor.CREATOR, Visibility.ANY))
          .build();

  private IamResourceFormat() {}

  /** Returns the name of an identity in the index. */
  public static String rowName(String account, IamResource.Kind kind, String name) {
    return prefix(account, kind) + Texts.lowerCase(name);
  }

  /** Returns the number of the account that has a row. */
  static String accountOf(String rowName) {
    return rowName.substring(0, rowName.indexOf('/'));
  }

  /** Returns the beginning of the names of all identities of a kind. */
  static String prefix(String account, IamResource.Kind kind) {
    return account + "/" + kind.lowerCase() + "/";
  }

  static String encode(Object document) {
    return JSON.writeValueAsString(document);
  }

  static <T> T decode(Class<T> type, String document) {
    return JSON.readValue(document, type);
  }

  /** Returns the fields of a document. */
  static JsonNode tree(String document) {
    return JSON.readTree(document);
  }

  static IamResource.Kind kindOf(String rowName) {
    return IamResource.Kind.valueOf(Texts.upperCase(rowName.split("/", 3)[1]));
  }

  /** Decodes the document of a row. */
  static IamResource decodeRow(String rowName, String document) {
    return switch (kindOf(rowName)) {
      case ACCOUNT -> decode(IamResource.AccountBlock.class, document);
      case MEMBER -> decode(IamResource.Member.class, document);
      case RATE -> decode(IamResource.RateSetting.class, document);
      case QUOTA -> decode(IamResource.AccountQuota.class, document);
      case MFA -> decode(IamResource.MfaDevice.class, document);
      case CONTROL -> decode(IamResource.Control.class, document);
      case USER -> decode(IamResource.User.class, document);
      case GROUP -> decode(IamResource.Group.class, document);
      case ROLE -> decode(IamResource.Role.class, document);
      case POLICY -> decode(IamResource.ManagedPolicy.class, document);
      case PROVIDER -> decode(IamResource.Provider.class, document);
      case KEY -> decode(IamResource.KmsKey.class, document);
      case DESTINATION -> decode(IamResource.EventDestination.class, document);
      case IMPORT -> decode(IamResource.ImportedUser.class, document);
    };
  }
}
