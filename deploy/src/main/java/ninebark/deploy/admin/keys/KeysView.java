package ninebark.deploy.admin.keys;

import java.util.List;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.services.kms.KeyUse;
import ninebark.storagenode.units.Amounts;

/** The KMS keys, as {@code ninebark keys kms list} shows them. */
public record KeysView(List<KeyUse> keys) {
  public KeysView {
    keys = List.copyOf(keys);
  }

  public String text() {
    if (keys.isEmpty()) {
      return "There are no KMS keys. The store's own key encrypts all objects.\n";
    }
    var table = new Table("key", "alias", "state", "objects", "bytes");
    for (var key : keys) {
      table.row(
          key.id(),
          key.aliases().isEmpty() ? "-" : String.join(", ", key.aliases()),
          key.deletion()
              .map(time -> "destroyed at " + time)
              .orElse(key.isEnabled() ? "enabled" : "disabled"),
          key.objects(),
          Amounts.bytes(key.bytes()));
    }
    return table.text();
  }
}
