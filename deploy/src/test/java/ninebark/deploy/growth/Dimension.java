package ninebark.deploy.growth;

/** The ways in which a client can shape its data, each with a small and a large size. */
public enum Dimension {
  MARKERS_OF_A_KEY(150, 3_000),
  VERSIONS_OF_A_KEY(150, 3_000),
  PARTS_OF_AN_OBJECT(20, 300),
  EXTENTS_OF_A_PART(64, 1_280),
  DELETED_ROWS(150, 4_000),
  OBJECTS(150, 3_000),
  UNFINISHED_UPLOADS(20, 2_000),
  TAGS(1, 50),
  USERS(3, 200),
  BUCKETS(20, 1_000),
  RULES(10, 1_000);

  public final int small;
  public final int large;

  Dimension(int small, int large) {
    this.small = small;
    this.large = large;
  }
}
