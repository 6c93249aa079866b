package ninebark.deploy.process;

import java.io.IOException;
import java.util.List;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.mirror.MemberMirrors;

/** Scrubs what a store needs besides its shards: the secret files, the index and its mirrors. */
record DataFolderScrub(StoreData data) implements IndexInspector {
  @Override
  public Inspection inspect() throws IOException {
    data.secrets().ifPresent(SecretFiles::scrub);
    if (data.backend.replica().isEmpty()) {
      return new Inspection(0, List.of());
    }
    var found = data.backend.replica().get().inspect();
    var mirrors =
        data.mirrors()
            .or(() -> data.cluster().flatMap(own -> own.mirrors).flatMap(MemberMirrors::current));
    // A damaged replica cannot repair its mirrors, and the next start needs what is left of them.
    if (found.damage().isEmpty() && mirrors.isPresent()) {
      mirrors.get().scrub();
    }
    if (data.mirrors().filter(IndexMirrors::isRestorationDue).isPresent()) {
      data.restorationDue.complete(null);
    }
    return found;
  }

  @Override
  public boolean hasFoundDamage() {
    return data.backend.replica().filter(IndexInspector::hasFoundDamage).isPresent();
  }
}
