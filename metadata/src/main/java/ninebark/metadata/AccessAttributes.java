package ninebark.metadata;

import java.util.List;

/** The tags and the ACL of a version. They can be changed, and decide who may access it. */
public record AccessAttributes(List<Tag> tags, List<Grant> grants) {
  /** The feature level from which a command can expect these attributes. */
  public static final int LEVEL = 5;

  /** The name of the failed precondition if a version has other attributes than expected. */
  public static final String CONDITION = "tags and ACL";

  public AccessAttributes {
    tags = List.copyOf(tags);
    grants = List.copyOf(grants);
  }
}
