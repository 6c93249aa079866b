package ninebark.deploy.status;

import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.storagenode.units.Amounts;

/** The answers for the storage class STANDARD that both a start and {@code status} print. Pure. */
public record StatusSummary(StatusView status) {
  private StatusView.Classes standard() {
    return status.classes().stream()
        .filter(one -> one.names().contains(StorageClasses.STANDARD))
        .findFirst()
        .orElseThrow();
  }

  /** Returns what may fail now, and for comparison what may fail in the healthy store. */
  public String mayFail() {
    var standard = standard();
    if (standard.tolerance().isEmpty()) {
      return standard.refusal().orElseThrow();
    }
    int now = standard.tolerance().get().remainingRedundancy();
    int usual = standard.tolerance().get().usual();
    if (now < 0) {
      return "nothing, and some objects may be unreadable already";
    }
    if (standard.disks() == 1) {
      return "no drive: damaged blocks are repaired, but all data is lost with the only drive";
    }
    var drives = (usual == 0 ? "none" : "any " + usual) + " of " + standard.disks() + " drives";
    if (now < usual) {
      return (now == 0 ? "no further drive" : Amounts.count(now, "more drive"))
          + " now; "
          + drives
          + " when the store is healthy";
    }
    boolean survivesAz =
        !status.hasLocalDisks() && status.azs().stream().allMatch(StatusEvaluation.Az::mayFail);
    var domain = status.nodes().size() > status.azs().size() ? "AZ" : "machine";
    return drives + (survivesAz ? " or any one " + domain : "") + ", with " + standard.scheme();
  }

  public String usableSpace() {
    var now = Amounts.bytes(standard().usableBytes());
    return standard()
        .usableBytesWhenHealthy()
        .map(Amounts::bytes)
        .filter(healthy -> !healthy.equals(now))
        .map(healthy ->
            "about %s for more objects, but %s until all disks work again".formatted(healthy, now))
        .orElse("about " + now + " for more objects");
  }
}
