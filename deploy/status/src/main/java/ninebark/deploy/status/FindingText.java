package ninebark.deploy.status;

import static ninebark.deploy.status.Wording.Role.PRIVATE;
import static ninebark.deploy.status.Wording.Role.PUBLIC;
import static ninebark.deploy.status.Wording.Role.SUBJECT;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import ninebark.deploy.status.Finding.Category;
import ninebark.deploy.status.Finding.Cause;
import ninebark.deploy.status.Finding.Level;
import ninebark.storagenode.DiskFault;

/**
 * The kinds of findings, each with its texts: what was found, and the next step. {@link Wording}
 * explains their brackets, and the roles that follow them. {@code
 * deploy/docs/operations/FIRST-AID.md} is generated from these texts.
 *
 * <p>Any text may be reworded. The names of the constants are a released format, because the admin
 * API shows them and open incidents store them.
 */
public enum FindingText {
  START_FAILS(
      Level.CRITICAL,
      Category.MACHINE,
      "the server on {nas-2} does not start: {its index is lost}",
      "read its log, which names the next step; a member also needs a majority of the other machines",
      SUBJECT,
      PUBLIC),
  INDEX_OFFLINE(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "the index does not respond[: {no leader}]",
      "start the index replicas that are offline: a majority must run",
      PRIVATE),
  INDEX_UNWRITABLE(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "this server cannot write to the index",
      "check its log and the drive with its data folder; in a cluster, a majority of the machines must run"),
  STATUS_UNKNOWN(
      Level.WARNING,
      Category.IMPAIRMENT,
      "this server cannot determine the state of the store, so it cannot report faults",
      "check its log and its drives, run 'ninebark diagnose', and restart it"),
  PARTITION_DOWN(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "partition {1} of the index is down: it has no leader among {index-1, index-2, index-3}",
      "start these servers; if they run, read their logs",
      SUBJECT,
      PUBLIC),
  INDEX_DAMAGED(
      Level.CRITICAL,
      Category.OTHER,
      "a file of the index is damaged[: {000012.sst}]",
      "{the server restores the index from a mirror by itself; if this stays, see deploy/docs/operations/RECOVERY.md}",
      PRIVATE),
  REPLICAS_DIFFER(
      Level.CRITICAL,
      Category.OTHER,
      "index replica {a} has applied other changes than a peer, and no majority decides which is right",
      "start all machines; if this stays, test their memory, run 'ninebark diagnose', and report it with that file",
      SUBJECT),
  WRITES_LOST(
      Level.CRITICAL,
      Category.OTHER,
      "the index may lack acknowledged writes, because a machine was reverted to a snapshot or"
          + " cloned; the store is on hold, so it erases nothing and writes no backup",
      "run 'ninebark recover writes --to DIR' on {nas-1}, and then 'ninebark recover resume'"),
  INDEX_FULL(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "nothing can be stored: {the device of the index is full}",
      "delete objects, or free what is short, and the store continues by itself; if the index is"
          + " on a full SSD, a restart moves its folder 'server' to another disk",
      PUBLIC),
  INDEX_REPLICA_OFFLINE(
      Level.WARNING,
      Category.MACHINE,
      "index replica {index-2} has not responded for {5 min}{; if one more fails, the store stops}",
      "start it; to replace it, run 'ninebark node invite --replace NAME'",
      SUBJECT,
      PUBLIC,
      PUBLIC),
  PARTITION_REPLICA_OFFLINE(
      Level.WARNING,
      Category.CONSEQUENCE,
      "partition {1} of the index lacks its replica on {index-2}",
      "wait, and stop no other replica, because the missing replica is repaired from the others;"
          + " if this warning stays, read the log of its server",
      PUBLIC,
      PUBLIC),
  INDEX_REPLICA_LAGS(
      Level.WARNING,
      Category.CONSEQUENCE,
      "index replica {index-2} lags by more than {30 s} in partition {0}",
      "stop no other replica; if it does not catch up, check its drive and its log, and restart it",
      PUBLIC,
      PUBLIC,
      PUBLIC),
  REPLICA_OUTVOTED(
      Level.WARNING,
      Category.OTHER,
      "index replica {a} differed from the majority {5 min} ago, and is replaced by a copy of theirs",
      "test the memory of that machine, run 'ninebark diagnose' there, and report it with that file",
      SUBJECT,
      PUBLIC),
  COMMAND_FAILED(
      Level.WARNING,
      Category.OTHER,
      "the index failed to apply a command {5 min} ago, because of a bug; the command had no effect",
      "run 'ninebark diagnose', and report the bug with that file",
      PUBLIC),
  COMMANDS_FAILED_EARLIER(
      Level.OK,
      Category.NONE,
      "the index has failed to apply {2 commands} in the past, because of a bug",
      "no action is needed if you have reported the bug, because such a command has no effect",
      PUBLIC),
  PARTITION_BUSY(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "partition {1} of the index {has too much load: 12000 of 10000 requests/s}",
      "wait: it is split automatically if this continues; a split cannot relieve a single hot"
          + " key, so spread such requests over more keys",
      SUBJECT,
      SUBJECT),
  DATA_FOLDER_UNUSABLE(
      Level.WARNING,
      Category.DRIVE,
      "the data folder {/srv/data} cannot be used, so the index is now on another drive",
      "free space on the drive of the data folder, or mount, repair or replace it; then restart the server",
      SUBJECT),
  INDEX_WAITS_FOR_DRIVES(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "the index accepts no changes, because more than half of its drives are missing or fail: {/mnt/d2, /mnt/d3}",
      "bring these drives back; if they are lost for good, stop the server and run 'ninebark recover index'",
      PUBLIC),
  OTHER_HISTORY_KEPT(
      Level.WARNING,
      Category.OTHER,
      "{/mnt/d2/kept-history-1a2b3c4d} is a copy of the index that may have changes which the store lacks",
      "check your data, and then delete that folder; see deploy/docs/operations/RECOVERY.md",
      SUBJECT),
  OTHER_STORE_KEPT(
      Level.WARNING,
      Category.OTHER,
      "{/mnt/d2/kept-other-store-1a2b3c4d} is a former data folder that is damaged, has another root key, or belongs to another store",
      "move that folder off the drive, and keep it for as long as any data may need its key",
      SUBJECT),
  AUDIT_LOG_KEPT(
      Level.OK,
      Category.NONE,
      "{/mnt/d2/kept-audit-1a2b3c4d} has an earlier audit log, of a former data folder or with a damaged end",
      "no action is needed; archive or delete that folder when you like",
      PUBLIC),
  INDEX_MIRRORS_MISSING(
      Level.WARNING,
      Category.CONSEQUENCE,
      "{1 mirror of the index is} being created",
      "wait, and remove no disk before this is done",
      PUBLIC),
  INDEX_WITHOUT_MIRROR(
      Level.WARNING,
      Category.OTHER,
      "the index has no mirror, because its drive has too little free space[: damage to its files would lose objects]",
      "delete objects, or enlarge the drive"),
  SPACE_UNUSABLE(
      Level.OK,
      Category.NONE,
      "{13 TiB} of the larger drives cannot be used, because the other shards of {RS(2,2)} would have no room on the smaller drives",
      "no action is needed; for more space, {add a drive of 18 TiB, which gives up to 16 TiB more}",
      PUBLIC,
      PUBLIC),
  FIRST_FOLDER_DRAINING(
      Level.WARNING,
      Category.OTHER,
      "the data folder still holds {7.0 GiB} of shards; objects that have not moved to the drives"
          + " yet would be lost with the drive of that folder",
      "wait: the objects move automatically, and their old shards are erased within half an hour"
          + " after that; if the amount does not fall, see 'ninebark lifecycle reencode' and the log",
      PUBLIC),
  DRIVE_OF_SEVERAL_MACHINES(
      Level.WARNING,
      Category.OTHER,
      "the machines {a, b} have disks on one drive, with the serial number {WD-WX11}<; they fail together, so less may fail than the figures say>",
      "drain the disks of all but one of these machines from that drive; if these are different"
          + " drives, name them (see deploy/docs/operations/DRIVES.md)",
      SUBJECT,
      SUBJECT),
  CLUSTER_ON_ONE_DRIVE(
      Level.OK,
      Category.NONE,
      "all machines keep their data on one drive, with the serial number {WD-WX11}, whose failure"
          + " loses everything, whatever the figures say",
      "no action is needed for a trial; otherwise give each machine drives of its own",
      PUBLIC),
  ONE_DRIVE(
      Level.OK,
      Category.NONE,
      "all data is on one drive, including the index and its mirror",
      "add drives (see deploy/docs/operations/DISKS.md) or start a backup; no action is needed if"
          + " the store has a backup, or if this drive is a mirrored RAID"),

  OBJECTS_LOST(
      Level.CRITICAL,
      Category.OTHER,
      "{3 stripes are} lost[: too few shards are left]",
      "run 'ninebark disk scrub status' to see which objects are affected, and bring back the disks"
          + " that held them",
      PUBLIC),
  OBJECTS_UNREADABLE(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "some objects in {STANDARD} may be unreadable: too many disks are missing",
      "bring back the offline disks, and wait for those that are being restored",
      SUBJECT),
  NO_REDUNDANCY(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "some objects in {STANDARD} become unreadable if one more disk fails",
      "{bring back the offline disks; missing shards are being repaired}",
      SUBJECT),
  UPLOADS_FAIL(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "uploads to {STANDARD} fail: they need {5} writable disks in one placement group, and no"
          + " group has that many",
      "bring back the offline disks, or delete objects if disks are full",
      SUBJECT,
      PUBLIC),
  REQUESTS_FAIL(
      Level.CRITICAL,
      Category.SYMPTOM,
      "requests keep failing; {7 requests} failed in the last two minutes[, the last one because: {the disk is full}]",
      "see the log of this gateway",
      PUBLIC,
      PRIVATE),
  REQUESTS_FAILED(
      Level.WARNING,
      Category.SYMPTOM,
      "{7 requests} failed in the last two minutes[, the last one because: {the disk is full}]",
      "see the log of this gateway",
      PUBLIC,
      PRIVATE),
  LESS_REDUNDANCY(
      Level.WARNING,
      Category.CONSEQUENCE,
      "some objects in {STANDARD} survive only {1} of the usual {2} drive failures now",
      "{wait: missing shards are repaired automatically, or return with their disks}",
      PUBLIC,
      PUBLIC,
      PUBLIC),
  FEWER_SHARDS(
      Level.WARNING,
      Category.CONSEQUENCE,
      "some objects in {STANDARD} may lack {1 shard} now",
      "{wait: missing shards are repaired automatically, or return with their disks}",
      PUBLIC,
      PUBLIC),
  REDUNDANCY_UNVERIFIED(
      Level.WARNING,
      Category.CONSEQUENCE,
      "some objects may lack shards, so fewer drives may fail until they are verified",
      "{wait: missing shards are repaired automatically, or return with their disks}"),
  AZ_UNVERIFIED(
      Level.WARNING,
      Category.CONSEQUENCE,
      "it is not verified yet that all objects survive the failure of {az-2}",
      "stop no machine there until this warning is gone; waiting is enough, unless another finding asks for more",
      PUBLIC),
  AZ_NEEDED(
      Level.WARNING,
      Category.CONSEQUENCE,
      "if {az-2} fails now, some objects become unreadable",
      "{wait, and stop nothing in that AZ: the data is repaired and rebalanced automatically}",
      PUBLIC),
  SHARDS_MISSING(
      Level.WARNING,
      Category.CONSEQUENCE,
      "{4 stripes miss} a shard",
      "wait: they are being repaired",
      PUBLIC),

  /** Has a remedy for each {@link DiskFault}. */
  DISK_FAULTY(
      Level.WARNING,
      Category.DRIVE,
      "disk {/mnt/d1 (/dev/sdb1)} {is offline}: {reason}<{}>",
      "{remedy}",
      SUBJECT,
      PUBLIC,
      PUBLIC,
      PUBLIC),
  DISK_OFFLINE(
      Level.WARNING,
      Category.DRIVE,
      "disk {nas-2:/mnt/d1} is offline",
      "put it back and restart its {node}; if it will not return: 'ninebark disk fail {nas-2:/mnt/d1}'",
      SUBJECT),
  DISK_WRITE_FAILED(
      Level.WARNING,
      Category.DRIVE,
      "disk {/mnt/d1 (/dev/sdb1)} failed a write: it takes no new data until a test write succeeds",
      "check the device and its cables; to replace it: 'ninebark disk replace {/mnt/d1}'",
      SUBJECT),
  DISK_FAILING(
      Level.WARNING,
      Category.DECAY,
      "disk {/mnt/d1 (/dev/sdb1)} keeps failing, with {24 read errors}; {it stays in use until it is replaced}",
      "replace the drive: 'ninebark disk replace {/mnt/d1}'; if you have fixed a cable or a controller instead: 'ninebark disk clear {/mnt/d1}'",
      SUBJECT,
      PUBLIC,
      PUBLIC),
  DISK_ERRORS_RISE(
      Level.WARNING,
      Category.DECAY,
      "disk {/mnt/d1 (/dev/sdb1)} has had a series of errors, with {6 read errors} so far<; its drive may fail soon>",
      "check the drive with 'smartctl -a', and its cables; to replace it: 'ninebark disk replace {/mnt/d1}'; to keep it: 'ninebark disk clear {/mnt/d1}'",
      SUBJECT,
      PUBLIC),
  DISK_HAD_ERRORS(
      Level.OK,
      Category.NONE,
      "disk {/mnt/d1 (/dev/sdb1)} has had {1 read error}",
      "no action is needed for isolated errors, because the store repairs their damage; to reset the counts: 'ninebark disk clear {/mnt/d1}'",
      PUBLIC,
      PUBLIC),
  DISK_FULL(
      Level.WARNING,
      Category.OTHER,
      "disk {/mnt/d1 (/dev/sdb1)} is full and takes no writes",
      "delete objects or add disks",
      SUBJECT),
  DISK_ALMOST_FULL(
      Level.WARNING,
      Category.OTHER,
      "disk {/mnt/d1 (/dev/sdb1)} is {93} % full",
      "delete objects or add disks: a full disk takes no writes",
      SUBJECT,
      PUBLIC),
  DISK_TAKEN_OVER(
      Level.WARNING,
      Category.DRIVE,
      "disk {/mnt/d1 (/dev/sdb1)} has failed; other disks have taken over its data",
      "remove it: 'ninebark disk remove {/mnt/d1}'",
      SUBJECT),
  DISK_GIVEN_UP(
      Level.WARNING,
      Category.DRIVE,
      "disk {/mnt/d1 (/dev/sdb1)} was given up, and its data is being re-encoded for the other disks",
      "wait; this needs free space, and cannot end while the store is on hold or still has lost objects",
      SUBJECT),
  DISK_FAILED(
      Level.WARNING,
      Category.DRIVE,
      "disk {/mnt/d1 (/dev/sdb1)} has failed, and no other disk can take over its data<{}>",
      "replace the drive: 'ninebark disk replace {/mnt/d1}'",
      SUBJECT,
      PUBLIC),
  DISK_OF_NODE_FAILED(
      Level.WARNING,
      Category.DRIVE,
      "disk {node-1:/mnt/d1 (/dev/sdb1)} has failed, and no other disk can take over its data in"
          + " {8 placement groups}",
      "add a disk or a node in {az-1}",
      SUBJECT,
      PUBLIC),
  DISKS_RESTORED(
      Level.WARNING,
      Category.CONSEQUENCE,
      "{disk /mnt/d1 (/dev/sdb1) is} being restored: {2 GiB} of about {7 GiB}{, ready in about 40"
          + " s}",
      "wait, and remove no other disk before this is done",
      PUBLIC,
      PUBLIC,
      PUBLIC,
      PUBLIC),
  REPAIR_WAITS(
      Level.WARNING,
      Category.CONSEQUENCE,
      "repair waits for the offline disks: when so many are offline at once, they may have a"
          + " common cause and return together",
      "check {their mounts and cables; if they will not return, run 'ninebark disk fail'} for"
          + " each"),
  REPAIR_SUSPENDED(
      Level.WARNING,
      Category.CONSEQUENCE,
      "repair is suspended for some minutes: many disks went offline at once, so the network is"
          + " the likely cause and they may return soon",
      "check their mounts and cables; if they have failed, run 'ninebark disk fail' for each"),
  AZ_OFFLINE(
      Level.WARNING,
      Category.MACHINE,
      "AZ {az-2} with {3 nodes} is offline: {connection refused}",
      "bring it back; if it will not return, run 'ninebark node fail' for each of {node-4, node-5, node-6}",
      SUBJECT,
      PUBLIC,
      PUBLIC),
  NODE_TAKEN_OVER(
      Level.WARNING,
      Category.MACHINE,
      "node {node-1} has failed; other nodes have taken over its data",
      "start it again, or remove it: 'ninebark node remove {node-1}'",
      SUBJECT),
  NODE_FAILED(
      Level.WARNING,
      Category.MACHINE,
      "node {node-1} has failed, and no other disk can take over its data in {8 placement groups}",
      "start it again, or add a disk or a node in {az-1}",
      SUBJECT,
      PUBLIC),
  AZ_LOST(
      Level.WARNING,
      Category.MACHINE,
      "AZ {az-2} has failed; {the other AZs have taken over its data}",
      "add nodes in its place with 'ninebark node invite'; remove the failed nodes only after that",
      SUBJECT,
      PUBLIC),
  NO_ROOM_FOR_NODE(
      Level.WARNING,
      Category.OTHER,
      "the cluster is almost too full to repair a failed node[: {node-1} holds {160 TiB}, and the nodes that would take over have {170 TiB} free]",
      "delete objects, or add disks in {az-1}",
      PRIVATE,
      PRIVATE,
      PRIVATE),
  NO_ROOM_FOR_AZ(
      Level.OK,
      Category.NONE,
      "if {node-1} is lost, the other AZs may lack room for its {116 TiB}: they have {58 TiB} free",
      "be prepared to replace that machine quickly, or add disks",
      PUBLIC,
      PUBLIC,
      PUBLIC),
  INDEX_IN_FEW_AZS(
      Level.WARNING,
      Category.NONE,
      "the replicas of the index are in only {2 AZs}[: the store stops while one of them is down, and recent small objects are lost if it is destroyed]",
      "add replicas until they are in three AZs: 'ninebark node invite --roles index'",
      PUBLIC),
  FEW_REPLICAS_WITHOUT_MIRRORS(
      Level.WARNING,
      Category.OTHER,
      "the index has fewer than three replicas and lacks mirrors, because {it has several partitions}[: a single drive can destroy a replica]",
      "{merge them with 'ninebark index merge PARTITION'}, or add replicas until they are in three AZs",
      PUBLIC),
  GATEWAY_OFFLINE(
      Level.WARNING,
      Category.MACHINE,
      "gateway {gw-2} is offline",
      "start it; if it will not return: 'ninebark node remove {gw-2}'",
      SUBJECT),
  OTHER_LIST(
      Level.WARNING,
      Category.OTHER,
      "machine {node-2} has another list of members than the index[: {it also trusts gw-9}]",
      "check 'ninebark node list'; then start {node-2} once with --rejoin and a token of 'ninebark node invite'",
      SUBJECT,
      PRIVATE),
  SETTINGS_DIFFER(
      Level.WARNING,
      Category.OTHER,
      "the gateways differ in {1 setting} that must be equal[: {scrub.hdd-interval is 14 d on gw-1, gw-2, but 30 d on gw-3}]",
      "give all gateways the same values, and restart those that you have changed",
      PUBLIC,
      PRIVATE),
  MEMORY_SHORT(
      Level.WARNING,
      Category.OTHER,
      "this server is running out of memory[: the list of its containers takes {140 MiB} of a heap of {256 MiB}]",
      "give its machine or container twice as much memory, and restart the server",
      PUBLIC,
      PUBLIC),
  ONLY_ON_GATEWAYS(
      Level.OK,
      Category.NONE,
      "this machine only stores, so it is not shown {2 further findings}, up to the level {WARNING}",
      "run 'ninebark status' on a gateway to see everything",
      PUBLIC,
      PUBLIC),
  DISKS_WAIT(
      Level.WARNING,
      Category.OTHER,
      "machine {node-2} has {1 new disk}, which the store does not use without your consent",
      "'ninebark node accept {node-2}' shows the result; if you have added no drive, distrust that machine",
      SUBJECT,
      PUBLIC),
  GATEWAYS_IN_ONE_AZ(
      Level.OK,
      Category.NONE,
      "the data and the index survive the failure of any one machine, but all gateways are in {az-1}",
      "to keep serving without that AZ, add a gateway elsewhere: 'ninebark node invite --roles gateway'",
      PUBLIC),
  ANY_MACHINE_MAY_FAIL(
      Level.OK,
      Category.NONE,
      "{all 3} machines are online, and any one machine may fail: reads and writes continue",
      "no action is needed; before you stop a machine, ask 'ninebark node ok-to-stop NAME'",
      PUBLIC),
  MAINTENANCE(
      Level.OK,
      Category.NONE,
      "the maintenance of {AZ az-2} lasts for another {2 h}, and pauses rebalancing and drains, but nothing is missing there now",
      "when your work is done: 'ninebark node maintenance end {--az az-2}'",
      PUBLIC,
      PUBLIC),
  MAINTENANCE_AWAY(
      Level.WARNING,
      Category.NONE,
      "the maintenance of {AZ az-2} lasts for another {2 h}, with {3 machines} offline, so less may fail than usual",
      "stop nothing else; if you need more time: 'ninebark node maintenance start {--az az-2} --for DURATION'",
      PUBLIC,
      PUBLIC,
      PUBLIC),
  MAINTENANCE_CATCHING_UP(
      Level.WARNING,
      Category.NONE,
      "the maintenance of {AZ az-2} lasts for another {2 h}; all its machines are back, and receive what they have missed",
      "wait until this warning is gone, and then run 'ninebark node maintenance end {--az az-2}'",
      PUBLIC,
      PUBLIC),
  MACHINES_NEEDED(
      Level.WARNING,
      Category.CONSEQUENCE,
      "if a machine in {room-b} fails now, some requests fail",
      "stop no machine there until this warning is gone; waiting is enough, unless another"
          + " finding asks for more",
      PUBLIC),
  ONE_AZ(
      Level.WARNING,
      Category.NONE,
      "all machines are in one AZ[: the store stops if any of them fails, and recent small objects are lost if the machine with the index is destroyed]",
      "add machines in two other AZs: 'ninebark node invite'"),
  TWO_AZS(
      Level.WARNING,
      Category.NONE,
      "the machines are in two AZs[: the store stops while either of them is down, because the index needs a majority; if either is destroyed, the index must be recovered]",
      "add a machine in a third AZ: 'ninebark node invite'"),
  EARLIER_CODES(
      Level.WARNING,
      Category.OTHER,
      "{12 GiB of data} is still stored with {RS(10,4)}, which was chosen for an earlier set of"
          + " machines, so it may be lost if a machine is destroyed",
      "wait: it is re-encoded automatically",
      PUBLIC,
      PUBLIC),
  EARLIER_CODES_SUFFICE(
      Level.OK,
      Category.NONE,
      "{12 GiB of data} is being re-encoded from {RS(7,5)}, because the codes have changed",
      "no action is needed; this data also survives the loss of a machine in the meantime",
      PUBLIC,
      PUBLIC),
  MACHINE_OFFLINE(
      Level.WARNING,
      Category.MACHINE,
      "machine {nas-2} is offline: {connection refused}",
      "start it; if it will not return, replace it: 'ninebark node invite --replace {nas-2}', or rebuild its data on the others: 'ninebark node fail {nas-2}'",
      SUBJECT,
      PUBLIC),
  MACHINE_SLOW(
      Level.WARNING,
      Category.IMPAIRMENT,
      "machine {nas-2} or the link to it is much slower than the others, so its disks are avoided",
      "check its network if the round trip to it is long, and otherwise its drives and its load",
      SUBJECT),
  DISK_AVOIDED(
      Level.WARNING,
      Category.IMPAIRMENT,
      "disk {/mnt/d2} is much slower than the others, so it is avoided",
      "check its drive and its cable, and whether another program uses it",
      SUBJECT),
  REPLICA_IMPAIRED(
      Level.WARNING,
      Category.IMPAIRMENT,
      "the index avoids its replica on {nas-2}, because {its index drive is slow or hangs}",
      "check the network of that machine, and the drive with its data folder",
      SUBJECT,
      PUBLIC),
  LINK_DOWN(
      Level.WARNING,
      Category.IMPAIRMENT,
      "the link between {nas-1} and {nas-2} does not work, although both machines run",
      "check the cables, switches, firewalls and MTU between them, and do not replace either machine",
      SUBJECT,
      SUBJECT),
  MACHINE_NOT_JOINED(
      Level.WARNING,
      Category.OTHER,
      "machine {nas-4} was admitted, but has not started yet",
      "start it, or remove it: 'ninebark node remove {nas-4}'",
      SUBJECT),
  MACHINE_REMOVED(
      Level.WARNING,
      Category.CONSEQUENCE,
      "machine {nas-2} was removed, and other disks have not taken over all of its data yet",
      "wait; if this warning stays, add a machine in its place: 'ninebark node invite'",
      PUBLIC),
  KEY_SERVICE_FAILS(
      Level.CRITICAL,
      Category.OTHER,
      "the key service does not decrypt the root key[: {access denied}]",
      "check 'key-service' in the configuration, and the rights of its credentials",
      PRIVATE),
  ROOT_KEY_NOT_SAVED(
      Level.WARNING,
      Category.OTHER,
      "this gateway cannot save the newest version of the root key",
      "make the file root.key writable, or append the version to NINEBARK_ROOT_KEY, within 30 days"
          + " after the rotation"),
  KEY_DELETION(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "{KMS key photos is deleted in 5 d}",
      "to keep it: 'aws kms cancel-key-deletion --key-id KEY'",
      SUBJECT),
  ROOT_KEY_WITHOUT_COPY(
      Level.OK,
      Category.NONE,
      "there is no copy of the root key, without which the data cannot be read",
      "ninebark keys root backup FILE"),
  ROOT_KEY_COPY_OVERDUE(
      Level.WARNING,
      Category.OTHER,
      "the store holds data, but there is no copy of the root key, without which that data cannot be read",
      "run 'ninebark keys root backup FILE', and keep the file away from the store"),
  SHARES_MISSING(
      Level.WARNING,
      Category.CONSEQUENCE,
      "the shares of the keys are missing or not verified on disk {/mnt/d1 (/dev/sdb1)}{}",
      "wait, and take out no other disk: they are written within seconds; if this warning stays, bring back the offline disks, or see the log of that machine",
      PUBLIC,
      PUBLIC),
  SECRET_FILE_DAMAGED(
      Level.WARNING,
      Category.OTHER,
      "a file with keys in the data folder of {nas-2} cannot be repaired[: {no space left}]",
      "remove the cause before you restart that server, because the running server still has the keys and writes them again",
      SUBJECT,
      PRIVATE),
  DATA_FOLDER_NEEDED(
      Level.CRITICAL,
      Category.IMPAIRMENT,
      "if the drive with the data folder fails now, the store loses {the root key}",
      "bring back or replace the offline disks, and take out no other disk; if the root key has no copy, run 'ninebark keys root backup FILE'",
      SUBJECT),
  DATA_FOLDER_LIMITS(
      Level.OK,
      Category.NONE,
      "fewer disks may fail than the code allows, because a data folder is on one of them: the failure of {2 drives} can lose {the root key}",
      "{ninebark keys root backup FILE}",
      PUBLIC,
      PUBLIC),
  START_NEEDS_RECOVERY(
      Level.OK,
      Category.NONE,
      "after the failure of {2 drives} at once, no data is lost, but a server that was off may not start by itself",
      "in that case, run 'ninebark recover index', which asks for your copy of the root key if fewer than half of the drives are left",
      PUBLIC),
  CERTIFICATE_EXPIRED(
      Level.CRITICAL,
      Category.OTHER,
      "the TLS certificate has expired[: clients refuse to connect]",
      "renew it; the server uses changed files without a restart"),
  CERTIFICATE_EXPIRES(
      Level.WARNING,
      Category.OTHER,
      "the TLS certificate expires in {9 d}",
      "renew it; the server uses changed files without a restart",
      PUBLIC),

  QUOTA_ALMOST_FULL(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "{bucket photos} uses {95 %} of its quota{}",
      "delete objects, or raise the quota; see 'ninebark bucket quota show'",
      SUBJECT,
      PUBLIC,
      PUBLIC),
  CLOCK_DIFFERS(
      Level.WARNING,
      Category.OTHER,
      "the clock of {c} is {365 d ahead of} the other machines, so the store ignores it, and that machine leads nothing",
      "correct the clock of {c}; see 'ninebark node clock status'",
      SUBJECT,
      PUBLIC),
  CLOCKS_BEHIND(
      Level.WARNING,
      Category.OTHER,
      "the clock is {30 d} behind the store's time, so no lock ends, nothing expires, and clients with the right time may be refused",
      "correct the clock, or run 'ninebark node clock confirm' if it is right",
      PUBLIC),
  CLOCKS_FAR_AHEAD(
      Level.WARNING,
      Category.OTHER,
      "the clock is {30 d} ahead of the store's time, after a downtime or a jump, so locks end and data expires that much later",
      "correct the clock, or run 'ninebark node clock confirm' if it is right",
      PUBLIC),
  TIME_CATCHES_UP(
      Level.OK,
      Category.NONE,
      "the store's time is catching up with a downtime or a jump of the clock, so locks end and data expires up to {2 h} late",
      "no action is needed if the clock is right; 'ninebark node clock confirm' ends the delay at once",
      PUBLIC),
  WEAKER_CODE_IN_USE(
      Level.OK,
      Category.NONE,
      "some data is still stored with {RS(4,2)}, which survives fewer failures than the present codes",
      "wait: it is re-encoded automatically",
      PUBLIC),
  CODES_NEEDED(
      Level.WARNING,
      Category.OTHER,
      "the data needs other codes: {on these machines, the present code RS(10,4) cannot survive the loss of 1 AZ, but RS(7,5) would}",
      "when all new machines have joined, run 'ninebark disk codes'; it shows the effect, and re-encodes the data if you agree",
      PUBLIC),
  OTHER_CODES(
      Level.OK,
      Category.NONE,
      "{RS(4,3) would hold 14 % more than the present code RS(3,3)}",
      "'ninebark disk codes' shows the space and the nines before and after, and changes the codes if you agree",
      PUBLIC),
  BELOW_GOAL(
      Level.OK,
      Category.NONE,
      "the durability of {STANDARD} is {9.4} nines, below the goal of {11.0}",
      "{add 1 drive}; see 'ninebark durability --live'",
      PUBLIC,
      PUBLIC,
      PUBLIC),
  DISKS_SLEEP(
      Level.OK,
      Category.NONE,
      "idle disks may sleep, so a failed drive is only noticed when it is used; the disks were last verified within {3 d}",
      "no action is needed; to verify the disks now, run 'ninebark disk scrub start'",
      PUBLIC),
  SCRUB_TOO_SLOW(
      Level.WARNING,
      Category.OTHER,
      "scrubbing cannot keep its interval[: at the measured rate, reading a disk takes {20 d}]",
      "raise scrub.hdd-interval or scrub.flash-interval to at least that time, or add disks",
      PRIVATE),
  SCRUB_LATE(
      Level.WARNING,
      Category.SYMPTOM,
      "scrubbing is late[: some data was not read for {20 d}]",
      "see which disks: 'ninebark disk scrub status'",
      PRIVATE),
  REENCODING_FAILS(
      Level.WARNING,
      Category.OTHER,
      "{12} versions could not be re-encoded, so they may be less durable than the other objects"
          + " of their storage class",
      "see the log for the reason, then run 'ninebark lifecycle reencode all'",
      PUBLIC),
  WORKER_LATE(
      Level.WARNING,
      Category.SYMPTOM,
      "the background worker '{repair}' is late[: its oldest due work has waited for {3 d}]",
      "it catches up by itself if the drives allow; if the time keeps growing, see the log, reduce the load, or add drives",
      SUBJECT,
      PRIVATE),
  WORKER_BEHIND_CLIENTS(
      Level.WARNING,
      Category.SYMPTOM,
      Cause.TENANT,
      "the background worker '{re-encoding}' is late[: its oldest due work has waited for {3 d}]",
      "it catches up by itself if clients add less work; if the time keeps growing, see the log, limit the rate of the busiest account, or add drives",
      SUBJECT,
      PRIVATE),
  GATEWAY_WARNS(
      Level.WARNING,
      Category.NONE,
      "gateway {gw-1} warns of a problem with its own machine or its background work",
      "run 'ninebark status' on {gw-1} to see the problem",
      SUBJECT),
  GATEWAY_WARNS_OF_CLIENTS(
      Level.WARNING,
      Category.NONE,
      Cause.TENANT,
      "gateway {gw-1} warns that background work for clients is late or failing",
      "run 'ninebark status' on {gw-1} to see which work is affected",
      SUBJECT),
  WORKER_FAILS(
      Level.WARNING,
      Category.SYMPTOM,
      "the background worker '{garbage collection}' has failed for {20 min}[: {internal error}{}]",
      "see the log of this process; the worker retries by itself",
      SUBJECT,
      PUBLIC,
      PRIVATE,
      PRIVATE),
  AUDIT_FAILS(
      Level.WARNING,
      Category.SYMPTOM,
      "the audit log cannot be written, so its events are lost[: {no space left}]",
      "free space in the folder 'audit' of the data folder, or repair its drive",
      PRIVATE),
  AUDIT_COPY_FAILS(
      Level.WARNING,
      Category.OTHER,
      "the audit log cannot be copied[: {connection refused}]",
      "repair the destination, or correct its address; the waiting lines are then sent"
          + " automatically",
      PRIVATE),
  NOTIFICATIONS_FAIL(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "notifications of {bucket photos} to {arn:minio:sqs::thumbnails:webhook} have been failing for {5 min}[: {connection refused}{}]",
      "repair the receiver, or correct its address in the configuration; the waiting"
          + " notifications are then sent automatically",
      SUBJECT,
      SUBJECT,
      PUBLIC,
      PRIVATE,
      PRIVATE),
  REPLICATION_FAILS(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "changes of {bucket photos} have not been replicated to {arn:minio:replication::other-9000:photos} for {5 min}[: {connection refused}{}]",
      "repair the connection or the target; the waiting changes are then replicated automatically",
      SUBJECT,
      SUBJECT,
      PUBLIC,
      PRIVATE,
      PRIVATE),
  TIER_PROBLEM(
      Level.WARNING,
      Category.OTHER,
      "the remote tier {COLD} {has no recent check}",
      "see 'ninebark lifecycle tier list'",
      SUBJECT,
      SUBJECT),
  TIER_CHECKED(
      Level.OK,
      Category.NONE,
      "the remote tier {COLD} keeps one copy of each of its objects at its provider, and {passed"
          + " its check 3 h ago}",
      "no action is needed; 'ninebark lifecycle tier list' shows how much the tier holds",
      PUBLIC,
      PUBLIC),
  BACKUP_PROBLEM(
      Level.WARNING,
      Category.OTHER,
      "the backup {is 2 h behind}",
      "run 'ninebark backup status' to see the next step",
      SUBJECT),
  BACKUP_MISSING(
      Level.WARNING,
      Category.OTHER,
      "this store was restored, and has no backup of its own",
      "run 'ninebark backup start --to URL' with a new folder, or 'ninebark backup stop' if this"
          + " store needs no backup"),
  RESTORE_HOLD(
      Level.WARNING,
      Category.OTHER,
      "after a restore, {the store} is on hold[: its lifecycle rules, notifications, replication, tiers and backup are paused]",
      "when everything is restored, check the output of 'ninebark recover preview', and run"
          + " 'ninebark recover resume'",
      SUBJECT),
  BACKUP_CHECKED(
      Level.OK,
      Category.NONE,
      "the backup is {20 s} behind, and {passed its check 3 h ago}",
      "no action is needed; 'ninebark backup list' shows the restore points",
      PUBLIC,
      PUBLIC),
  SITE_LACKS_VERSIONS(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "replication {to other-9000}: {3 versions are} missing at the target; {the sites were last"
          + " verified equal 2 h ago}",
      "run 'ninebark replicate missing' to see why; once you have removed the cause, these"
          + " versions are retried automatically",
      SUBJECT,
      PUBLIC,
      PUBLIC),
  SITE_NOT_VERIFIED(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "replication {to other-9000}: the target may lack versions; {whether the sites are equal is"
          + " not verified yet}",
      "wait until both sites are compared; 'ninebark replicate status' at the source shows each"
          + " bucket",
      SUBJECT,
      PUBLIC),
  SOURCE_SILENT(
      Level.WARNING,
      Category.OTHER,
      "replication from {10.1.0.5}: the source has not reported for {12 min}, and its later changes"
          + " may be missing here; {the sites were last verified equal 2 h ago}",
      "check the source and the connection; if the source was set up again, run 'ninebark"
          + " replicate start' there; if it is gone for good, run 'ninebark replicate forget'"
          + " here to end this warning",
      SUBJECT,
      PUBLIC,
      PUBLIC),
  SITE_EQUAL(
      Level.OK,
      Category.NONE,
      "replication {to other-9000}: no version has failed; {the sites were last verified equal 2"
          + " h ago}",
      "no action is needed: the sites are compared regularly, and after each restart",
      PUBLIC,
      PUBLIC),
  DELIVERY_REFUSED(
      Level.WARNING,
      Category.OTHER,
      Cause.TENANT,
      "{the access log of bucket photos cannot be stored in bucket logs: Access Denied}[{}]",
      "correct the policy of the target bucket; if log lines are being dropped, limit the request"
          + " rate of the account",
      SUBJECT,
      PRIVATE),
  ALERTS_FAIL(
      Level.WARNING,
      Category.NONE,
      "alerts do not reach the receiver {phone}[: {connection refused}]",
      "repair the receiver, or correct it with 'ninebark alerts add'; the delivery is retried automatically",
      PUBLIC,
      PRIVATE),
  UNWATCHED(
      Level.OK,
      Category.NONE,
      "nobody is told when a drive fails, so the nines assume an owner who looks every day",
      "ninebark alerts add --help"),
  MIGRATING(
      Level.OK,
      Category.NONE,
      "the migration of {a bucket} from another store is not finished: {photos}",
      "run 'ninebark migrate' to copy the remaining objects, and then 'ninebark migrate finish'",
      PUBLIC,
      PUBLIC);

  /** The findings about hardware whose categories do not tell that. */
  static final Set<FindingText> OF_HARDWARE =
      Set.of(
          ANY_MACHINE_MAY_FAIL,
          DISKS_WAIT,
          DISK_ALMOST_FULL,
          DISK_FULL,
          DISK_HAD_ERRORS,
          GATEWAYS_IN_ONE_AZ,
          INDEX_IN_FEW_AZS,
          MACHINE_NOT_JOINED,
          MAINTENANCE,
          MAINTENANCE_AWAY,
          MAINTENANCE_CATCHING_UP,
          ONE_AZ,
          TWO_AZS);

  /** The workers that have as much work as clients give them, by their writes and their rules. */
  private static final Set<String> WORKERS_FOR_CLIENTS =
      Set.of(
          "garbage collection",
          "lifecycle",
          "notifications",
          "pack compaction",
          "re-encoding",
          "replication");

  private final Level level;
  private final Cause cause;
  private final Category category;

  @SuppressWarnings("ImmutableEnumChecker") // Its list is made by List.of.
  private final Wording wording;

  FindingText(Level level, Category category, String what, String remedy, Wording.Role... roles) {
    this(level, category, Cause.STORE, what, remedy, roles);
  }

  FindingText(
      Level level,
      Category category,
      Cause cause,
      String what,
      String remedy,
      Wording.Role... roles) {
    this.level = level;
    this.category = category;
    this.cause = cause;
    wording = new Wording(what, remedy, List.of(roles));
  }

  /** Returns the text for a worker that is late. */
  public static FindingText ofLateWorker(String name) {
    return WORKERS_FOR_CLIENTS.contains(name) ? WORKER_BEHIND_CLIENTS : WORKER_LATE;
  }

  Cause cause() {
    return cause;
  }

  Category category() {
    return category;
  }

  Wording wording() {
    return wording;
  }

  /**
   * Returns the finding with these values for the words in braces, first those of what was found,
   * then those of the remedy.
   */
  public Finding with(Object... values) {
    return wording.finding(level, name(), List.of(values));
  }

  /** Returns the finding with its example values. */
  Finding example() {
    return with(wording.examples().toArray());
  }

  /**
   * Returns the next step for a disk with a fault.
   *
   * @param disk its name in commands
   * @param folder on the machine of the disk
   */
  static String remedy(DiskFault fault, String disk, String folder) {
    var replace = "'ninebark disk replace " + disk + "'";
    var orReplace = "; to replace the drive: " + replace;
    return switch (fault) {
      case REPLACED ->
          "continue with %s, or use the old drive again: 'ninebark disk replace %s --keep'"
              .formatted(replace, disk);
      case CLOSING -> "wait a moment, then continue with " + replace;
      case REBUILDING -> "wait: the disk returns by itself with its data, also after a restart";
      case SHORTAGE ->
          "free what is short, which 'df', 'df -i', 'quota' and the server's log show; the disk then continues by itself";
      case OCCUPIED -> "empty it, or create a new file system there";
      case MISSING -> "mount it again" + orReplace;
      case CHANGED -> "mount the drive that holds the current data of this disk" + orReplace;
      case UNREADABLE ->
          "give the folder to the server's user, for an installed service: 'sudo chown ninebark: %s'"
                  .formatted(folder)
              + orReplace;
      case READ_ONLY ->
          "check the kernel log; before you unmount it, release it with %s; then replace it, or mount it writable and run 'ninebark disk replace %s --keep'"
              .formatted(replace, disk);
      case IO_ERROR, STALLED, SLOW -> "check the device and its cables" + orReplace;
    };
  }

  /** Returns the level as {@code status} prints it. */
  static String label(Level level) {
    return level == Level.OK ? "NOTE" : level.name().toUpperCase(Locale.ROOT);
  }
}
