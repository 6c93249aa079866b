package ninebark.deploy.membership;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.PrivateFile;
import ninebark.deploy.setup.credentials.SharedSecret;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.Index;

/** The {@link Membership} of a running server, which saves each change. Threads: safe. */
public final class MembershipFile {
  private final DataFolder folder;
  private final NinebarkConfig config;
  private volatile Membership current;
  private final List<Consumer<Machines>> listeners = new CopyOnWriteArrayList<>();

  /** Empty until the cluster map is known, so that a start shares with all listed disks. */
  private Optional<SharedSecret.Holders> holders = Optional.empty();

  /**
   * @param current as the file has it, or one that is {@link Membership.Stage#INVITING}
   */
  public MembershipFile(DataFolder folder, NinebarkConfig config, Membership current) {
    this.folder = folder;
    this.config = config;
    this.current = current;
  }

  public Membership get() {
    return current;
  }

  /** Applies a change, which takes effect when it is durable. */
  public synchronized void update(UnaryOperator<Membership> change) throws IOException {
    var next = change.apply(current);
    if (!next.equals(current) && next.stage() != Membership.Stage.INVITING) {
      if (!folder.lock().isOpen()) {
        // A request that has outlasted its store must not overwrite what the next start saves.
        throw new IOException("the server has stopped");
      }
      next.write(folder.root());
      var _ =
          DiskFolders.MEMBERSHIP.store(
              next.text(), holders.isPresent() ? holders.get() : DiskFolders.holders(config));
    }
    boolean hasNewList = !next.machines().equals(current.machines());
    current = next;
    if (hasNewList) {
      listeners.forEach(listener -> listener.accept(next.machines()));
    }
  }

  /** Passes the list to a listener now, and after each change. The listener must not block. */
  public synchronized void onList(Consumer<Machines> listener) {
    listeners.add(listener);
    listener.accept(current.machines());
  }

  /** Verifies and repairs the file and its shares; see {@link SharedSecret#store}. */
  public synchronized SharedSecret.Verified repair(SharedSecret.Holders disks, boolean renews)
      throws IOException {
    holders = Optional.of(disks);
    var file = folder.root().resolve(DataFolder.MEMBERSHIP);
    if (!isIntact()) {
      PrivateFile.repair(file, current.text());
    }
    return DiskFolders.MEMBERSHIP.store(current.text(), disks, renews);
  }

  private boolean isIntact() {
    try {
      return Membership.read(folder.root()).equals(Optional.of(current));
    } catch (IOException damaged) {
      return false;
    }
  }

  /**
   * Reads the list from the index, and returns it. This machine's authoritative entries are written
   * there first, because the index lacks the founders of a cluster, new addresses, and after its
   * recovery also the latest changes.
   */
  public Machines syncWith(Index index) throws IOException {
    var list = Machines.update(index, stored -> stored.merge(current.authoritativeList()));
    update(now -> now.withListOfIndex(list));
    return current.machines();
  }

  /** Adds changes of the list that this machine has made itself. */
  public void learn(Machines other) throws IOException {
    update(now -> now.withChanges(other));
  }
}
