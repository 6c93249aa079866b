package ninebark.deploy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.setup.credentials.PrivateFile;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.KeptFolders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The root keys that a server has set aside, of which a recovery may need one. */
record SetAsideKeys(RootKey place, List<Path> disks) {
  private static final Logger LOG = LoggerFactory.getLogger(SetAsideKeys.class);

  /** Fails unless the keys are those of the store. */
  interface Trial {
    void run(RootKeys keys) throws IOException, ConfigException;
  }

  /**
   * Puts the key that passes the trial in the place of a key that does not, which is then set aside
   * itself. Returns the file from which the key came.
   */
  Optional<Path> restore(Trial trial) throws IOException, ConfigException {
    var candidates = place.isInEnvironment() ? List.<Path>of() : find();
    if (candidates.isEmpty() || passes(trial, () -> place.require(() -> {}))) {
      return Optional.empty();
    }
    for (var file : candidates) {
      if (passes(trial, () -> RootKey.readCopy(file))) {
        PrivateFile.repair(place.file(), PrivateFile.read(file));
        return Optional.of(file);
      }
    }
    return Optional.empty();
  }

  private static boolean passes(Trial trial, Damage.Reading<RootKeys> keys)
      throws IOException, ConfigException {
    try {
      trial.run(keys.read());
      return true;
    } catch (IOException failure) {
      var misfit = Damage.orRethrow(failure);
      LOG.debug("a root key does not fit", misfit);
      return false;
    }
  }

  private List<Path> find() throws IOException {
    var home = place.file().toAbsolutePath().getParent();
    var files = new ArrayList<>(RootKey.filesIn(home));
    files.remove(home.resolve(RootKey.FILE));
    var parents = new ArrayList<>(disks);
    parents.add(home);
    for (var parent : parents.stream().filter(Files::isDirectory).toList()) {
      for (var kept : KeptFolders.in(parent)) {
        files.addAll(RootKey.filesIn(kept));
      }
    }
    return files;
  }
}
