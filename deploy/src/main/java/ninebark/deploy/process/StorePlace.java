package ninebark.deploy.process;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.Consumer;
import ninebark.deploy.membership.Joining;
import ninebark.deploy.membership.LastMember;
import ninebark.deploy.membership.Member;
import ninebark.deploy.membership.MemberServer;
import ninebark.deploy.membership.MemberState;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.storagenode.failure.ConfigException;

/**
 * The data folder of a process, and its place in a cluster. Both are known before any other part.
 */
sealed interface StorePlace {
  DataFolder folder();

  MemberServer memberServer();

  record SingleServer(DataFolder folder, MemberServer memberServer) implements StorePlace {}

  record InCluster(DataFolder folder, MemberServer memberServer, Member member)
      implements StorePlace {}

  /** Returns the name of the process in traces and audit logs. */
  default String name() {
    return switch (this) {
      case SingleServer _ -> "ninebark";
      case InCluster(_, _, var member) -> member.self().name();
    };
  }

  /** Opens the data folder, and takes the remaining steps into a cluster if there are any. */
  static StorePlace open(
      NinebarkConfig config,
      Store.Growing growing,
      Map<String, String> environment,
      InstantSource clock,
      OpenResources resources,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    DiskFolders.requireQuorumForNewFolder(config);
    var opened = resources.add(DiskFolders.open(config));
    LastMember.convert(opened, config);
    var membership = Joining.run(opened, config, growing.options(), environment);
    var folder =
        membership.isPresent()
            ? new DataFolder(
                opened.root(), opened.lock(), opened.diskLocks(), membership.get().keys().cluster())
            : opened;
    var server =
        resources.add(
            new MemberServer(folder, config, growing.options(), clock, growing.restart()));
    MemberState.announce(server, /* isChanging= */ true);
    if (membership.isEmpty()) {
      return new SingleServer(folder, server);
    }
    var ends = new Member.Ends(growing.restart(), panic);
    return new InCluster(
        folder,
        server,
        resources.add(
            new Member(
                folder,
                config,
                growing.options().withDefaultRack(config.cluster().rack()),
                membership.get(),
                server,
                ends,
                resources.activity())));
  }
}
