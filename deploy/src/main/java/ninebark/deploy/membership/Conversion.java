package ninebark.deploy.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.deploy.setup.config.ConfiguredProcess;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Makes a member of a process that release 0.1.0 or 0.2.0 described in its configuration file.
 *
 * <p>Such a process joins with the cluster's secret as an empty machine does, but it keeps its
 * name, its keys, its disks and its replica. Only the file {@code membership} is written, so an
 * interrupted start can simply be repeated. The first process creates the new authority, and admits
 * the others without the index, which has no majority until they have joined.
 */
record Conversion(DataFolder folder, ConfiguredProcess process, JoinOptions options) {
  private static final String PAGE =
      "deploy/docs/operations/CLUSTER.md, 'Convert a configured cluster'";
  private static final String NODE_DISKS = "node-disks";

  /**
   * Returns the conversion that a process without a complete membership needs.
   *
   * @throws IOException if it needs one, but its options or its folder do not allow that
   */
  static Optional<Conversion> of(DataFolder folder, NinebarkConfig config, JoinOptions options)
      throws IOException {
    if (config.cluster().internal().isEmpty()) {
      if (Files.exists(folder.root().resolve(NODE_DISKS))) {
        throw new NotAdmittedException(
            folder.root()
                + ": belongs to a storage node of an earlier release, and can be converted only with its unchanged configuration file; see "
                + PAGE);
      }
      return Optional.empty();
    }
    var conversion = new Conversion(folder, config.cluster().internal().get(), options);
    conversion.check();
    return Optional.of(conversion);
  }

  private void check() throws IOException {
    if (options.secret().isEmpty() || options.roles().isEmpty()) {
      throw new NotAdmittedException(
          "the section 'cluster' of the configuration describes a process of an earlier release. Such a cluster is converted once, during a planned stop and without a way back; see "
              + PAGE
              + ". Nothing was changed, so the earlier release still starts");
    }
    requireRole(ProcessRole.STORAGE, folder.root().resolve(NODE_DISKS));
    requireRole(ProcessRole.INDEX, folder.index());
    if (options
            .az()
            .filter(
                az ->
                    !az.equals(process.az())
                        && !options.roles().equals(Set.of(ProcessRole.GATEWAY)))
            .isPresent()
        || options.name().filter(name -> !name.equals(process.name())).isPresent()) {
      throw new NotAdmittedException(
          "this process is %s in %s; its name and its AZ cannot change"
              .formatted(process.name(), process.az()));
    }
  }

  private void requireRole(ProcessRole role, Path evidence) throws IOException {
    if (options.roles().contains(role) != Files.exists(evidence)) {
      throw new NotAdmittedException(
          "%s %s, which does not fit the roles %s. Convert this process with the roles that it had. If it has lost its data folder, remove the section 'cluster' from its configuration, and join it as a new machine"
              .formatted(
                  evidence,
                  Files.exists(evidence) ? "exists" : "is missing",
                  ProcessRole.describe(options.roles())));
    }
  }

  Applicant applicant(MemberKeys keys) {
    var address = options.address().orElseThrow();
    return new Applicant(
        process.name(),
        options.az().or(() -> Optional.of(process.az())),
        address.getHostString(),
        address.getPort(),
        true,
        options.roles(),
        keys.publicKey(),
        Optional.of(new Applicant.Converted(folder.cluster(), process.raftAddress())));
  }

  /** Adds what the process brings along to the membership that it was granted. */
  Membership complete(Membership granted) throws IOException {
    var self = granted.self();
    List<DiskLocation> disks =
        self.has(ProcessRole.STORAGE)
            ? NodeDisksFormat.read(folder.root().resolve(NODE_DISKS))
            : List.of();
    // The only gateway of a cluster could hold the index without a Raft group, as a single server
    // does.
    boolean isStandalone = self.has(ProcessRole.INDEX) && process.raftAddress().isEmpty();
    return granted
        .withDisks(disks, Set.of())
        .with(isStandalone ? Membership.Stage.CONVERTING : Membership.Stage.MEMBER);
  }
}
