package ninebark.deploy.admin.quota;

import java.util.List;
import ninebark.deploy.setup.text.Table;
import ninebark.metadata.quota.QuotaUse;
import ninebark.storagenode.units.Amounts;

/** Response of the admin endpoints about quotas. */
record QuotaView(List<QuotaUse> quotas) {
  QuotaView {
    quotas = List.copyOf(quotas);
  }

  String text() {
    if (quotas.isEmpty()) {
      return "No bucket or account has a quota.\n";
    }
    var table = new Table("quota of", "stored", "quota", "objects", "quota", "used");
    for (var one : quotas) {
      boolean isLimited = one.quotaBytes().isPresent() || one.quotaObjects().isPresent();
      table.row(
          one.label(),
          Amounts.bytes(one.bytes()),
          one.quotaBytes().map(Amounts::bytes).orElse("-"),
          one.objects(),
          one.quotaObjects().map(Object::toString).orElse("-"),
          isLimited ? Amounts.percent(one.usedRatio()) : "-");
    }
    return table.text();
  }
}
