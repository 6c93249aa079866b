package ninebark.metadata;

import java.util.List;

/** The attributes of a version that can be changed, and that can give somebody access to it. */
public record AccessAttributes(List<Tag> tags, List<Grant> grants) {
  /** The feature level from which a command can expect these attributes. */
  public static final int LEVEL = 5;

  /** The name of the failed precondition if a version has other attributes than expected. */
  public static final String CONDITION = "tags and ACL";

  public static final AccessAttributes NONE = new AccessAttributes(List.of(), List.of());

  public AccessAttributes {
    tags = List.copyOf(tags);
    grants = List.copyOf(grants);
  }
}
