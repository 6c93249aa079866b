package ninebark.storagenode;

import java.io.IOException;
import java.util.function.Supplier;

/** Supplies the newest cluster map that this process knows, which may lag behind the index. */
@FunctionalInterface
public interface KnownClusterMap extends Supplier<ClusterMap> {
  /**
   * Returns a map with every change that was published before the call. The default suits a map
   * that no other process changes.
   *
   * @throws IOException if the index does not respond
   */
  default ClusterMap refresh() throws IOException {
    return get();
  }
}
