package ninebark.storagenode.wire;

/** Separates a running process from one storage node, which no firewall can do within one JVM. */
public final class CutLink {
  private CutLink() {}

  /** After the result is closed, the process connects again with its next list of nodes. */
  public static AutoCloseable between(StorageNodes from, String node)
      throws ReflectiveOperationException {
    var field = StorageNodes.class.getDeclaredField("nodes");
    field.setAccessible(true);
    var clients = ((StorageNodes.NodeSet) field.get(from)).clients();
    clients.get(node).close();
    var others =
        clients.values().stream()
            .map(NodeClient::address)
            .filter(one -> !one.node().equals(node))
            .toList();
    return () -> from.setNodes(others);
  }
}
