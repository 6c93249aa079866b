package ninebark.storagenode;

/** The number of a placement group; never reused. */
public record GroupId(int value) {
  /** The group of extents that are on no disk. No cluster map has it. */
  public static final GroupId NONE = new GroupId(Integer.MAX_VALUE);

  public GroupId {
    if (value < 0) {
      throw new IllegalArgumentException(
          "placement group number: expected no negative number, found " + value);
    }
  }

  @Override
  public String toString() {
    return "pg-" + value;
  }
}
