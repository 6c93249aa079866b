package ninebark.deploy.admin.buckets;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;

/** The location of an object's data, with that of all its parts, and its bytes in the index. */
public record ObjectBytes(List<Extent> extents, long inlineBytes) {
  private static final int PARTS_PAGE = 500;

  public ObjectBytes {
    extents = List.copyOf(extents);
  }

  /**
   * @throws IOException if the object was replaced in the meantime, or the index does not respond
   */
  public static ObjectBytes of(Index index, Query.StoredObject object) throws IOException {
    var contents = new ArrayList<Content>();
    if (object.content() instanceof Content.Parts content) {
      long offset = 0;
      while (offset < object.info().length()) {
        var page = index.query(new Query.ReadParts(content, offset, PARTS_PAGE));
        if (page.isEmpty()) {
          throw new IOException("the object was replaced in the meantime");
        }
        page.forEach(part -> contents.add(part.content()));
        var last = page.getLast();
        offset = last.offset() + last.info().length();
      }
    } else {
      contents.add(object.content());
    }
    var extents = new ArrayList<Extent>();
    long inlineBytes = 0;
    for (var content : contents) {
      switch (content) {
        case Content.Inline(var bytes) -> inlineBytes += DataCipher.bodyLength(bytes);
        case Content.Striped(var more) -> extents.addAll(more);
        case Content.Parts parts ->
            throw new IllegalStateException(
                "expected an upload part without parts of its own, found" + parts);
      }
    }
    return new ObjectBytes(extents, inlineBytes);
  }
}
