package ninebark.metadata;

/** A part of a completed object, with its offset in the object and the location of its bytes. */
public record StoredPart(PartInfo info, long offset, Content content) {
  /** Returns the position in the object behind the last byte of this part. */
  public long end() {
    return offset + info.length();
  }
}
