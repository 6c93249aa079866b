package ninebark.metadata.rows;

/** The ordered maps of the index. Each is one column family on disk. */
public enum Family {
  /** Applied position, feature level, clock, sequences, submitters, cluster map. */
  SYSTEM("default"),
  /** Root: buckets by name and by owner. Keyspace: its copy of each bucket, by id. */
  BUCKETS("buckets"),
  /** Current objects without their bytes, as listings need them. */
  OBJECTS("objects"),
  /** Noncurrent versions, and delete markers even if they are newest. */
  VERSIONS("versions"),
  /** Number of the null version, for keys that have one in VERSIONS. */
  VERSION_IDS("version-ids"),
  /** Annotations of versions, by set id. */
  ANNOTATIONS("annotations"),
  /** Inline bodies and extent lists, by content number. */
  CONTENTS("contents"),
  UPLOADS("uploads"),
  /** Parts of open uploads and of completed objects, by content id. */
  PARTS("parts"),
  COMPLETED("completed"),
  /** Unreferenced extents that are to be erased, oldest first. */
  GARBAGE("garbage"),
  /** Changes of objects that consumers have not received yet, by bucket. */
  CHANGES("changes"),
  /** Reference count of each stripe. */
  STRIPES("stripes"),
  /** Objects and bytes per bucket, buckets per owner, garbage. */
  COUNTERS("counters"),
  /** Removed versions that another site may have. */
  TOMBSTONES("tombstones");

  private final String columnFamily;

  Family(String columnFamily) {
    this.columnFamily = columnFamily;
  }

  public String columnFamily() {
    return columnFamily;
  }
}
