package ninebark.gateway.services.admin;

/** The rights that admin endpoints require, as policies name them. Each endpoint requires one. */
public enum AdminAction {
  /** Reads the state of disks, nodes, index and background work. */
  GET_STATUS("GetStatus"),

  /** Reads where objects are, and what lifecycle rules do to them, in all buckets. */
  INSPECT_OBJECTS("InspectObjects"),

  /** Reads why a principal may or may not access an object, which reveals the policies. */
  EXPLAIN_ACCESS("ExplainAccess"),

  /** Reads configuration, log, threads and a profile of a server, without secrets. */
  DIAGNOSE("Diagnose"),

  /** Sets and removes the quotas of buckets. */
  MANAGE_QUOTAS("ManageQuotas"),

  /**
   * Sets the addresses of other stores, from which buckets read what is missing here, or to which
   * they are copied, and of destinations of notifications. The server then sends requests there.
   */
  MANAGE_ORIGINS("ManageOrigins"),

  /** Adds, removes and tests the receivers of alerts. The server then sends requests there. */
  MANAGE_ALERTS("ManageAlerts"),
  /** Adds users with given access keys, groups and policies, and thus any rights. */
  IMPORT_IDENTITIES("ImportIdentities"),

  /** Reads all users with their secret keys. */
  EXPORT_IDENTITIES("ExportIdentities"),

  /** Rotates the root key. */
  MANAGE_KEYS("ManageKeys"),

  /** Adds, drains, replaces and removes disks, nodes and remote tiers, and finishes upgrades. */
  MANAGE_DISKS("ManageDisks"),

  /** Starts and stops scrubbing, rebalancing and re-encoding. */
  MANAGE_BACKGROUND_WORK("ManageBackgroundWork");

  private final String label;

  AdminAction(String label) {
    this.label = label;
  }

  /** Returns the name in policies, such as {@code ninebark:GetStatus}. */
  public String iamName() {
    return AdminAuthorizer.SERVICE + ":" + label;
  }
}
