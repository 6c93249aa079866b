package ninebark.gateway.protocol.document;

import ninebark.gateway.http.xml.XmlElement;
import ninebark.metadata.DocumentName;

/**
 * The setting that versions can only be deleted with a code of an MFA device. A bucket has this
 * document while the setting is enabled.
 */
public record MfaDelete() {
  public static final DocumentKind<MfaDelete> KIND =
      DocumentKind.xml(DocumentName.MFA_DELETE.kind(), MfaDelete::parse);

  public static final String DOCUMENT = "<MfaDelete>Enabled</MfaDelete>";

  private static MfaDelete parse(XmlElement root) {
    var _ = root.expect("MfaDelete");
    return new MfaDelete();
  }
}
