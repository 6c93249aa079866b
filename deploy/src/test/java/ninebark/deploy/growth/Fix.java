package ninebark.deploy.growth;

/**
 * The fixes of bugs in release 0.3.0, each with the edit that turns it off and the cost that must
 * then grow.
 */
enum Fix {
  /** A read of one byte loaded the extents of 200 parts. */
  SLICE_OF_A_RANGE(
      Dimension.PARTS_OF_AN_OBJECT,
      "GetObject",
      "metadata/src/main/java/ninebark/metadata/state/PartQueries.java",
      "var part = partAt(read.offset());",
      "readBytes = Long.MIN_VALUE; var part = parts(read.offset(), 200).stream().findFirst();"),

  /** Explaining an object loaded all its extents. */
  BEGINNING_OF_AN_OBJECT(
      Dimension.PARTS_OF_AN_OBJECT,
      "GET /explain/object",
      "deploy/src/main/java/ninebark/deploy/admin/explain/ObjectExplainer.java",
      "beginning(found, limit)",
      "beginning(found, Integer.MAX_VALUE)"),

  /** Each expiry stepped over all newer delete markers. */
  JUMP_OVER_MARKERS(
      Dimension.MARKERS_OF_A_KEY,
      "applying expiries",
      "metadata/src/main/java/ninebark/metadata/state/KeyVersions.java",
      "markerCount >= LONG_MARKER_RUN",
      "false"),

  /** Each scan stepped over all deleted rows. */
  JUMP_OVER_DELETED_ROWS(
      Dimension.DELETED_ROWS,
      "ListObjects",
      "metadata/src/main/java/ninebark/metadata/rocks/EmptyRanges.java",
      "empty.since <= sequence",
      "false");

  final Dimension dimension;
  final String symptom;
  final String source;
  final String on;
  final String off;

  Fix(Dimension dimension, String symptom, String source, String on, String off) {
    this.dimension = dimension;
    this.symptom = symptom;
    this.source = source;
    this.on = on;
    this.off = off;
  }
}
