package ninebark.deploy.admin.status;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.util.Locale;
import java.util.Set;
import ninebark.deploy.admin.status.Finding.Cause;
import ninebark.deploy.admin.status.Finding.Level;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.text.Texts;

/**
 * The texts of all findings: what was found, and the next step. Words in braces are examples of
 * what is filled in. {@code deploy/docs/operations/FIRST-AID.md} is generated from these texts.
 */
public enum FindingText {
  START_FAILS(
      Level.CRITICAL,
      "the server on {nas-2} does not start: {its index is lost}",
      "read its log, which names the next step; a member also needs a majority of the other machines"),
  INDEX_OFFLINE(
      Level.CRITICAL,
      "the index does not respond: {no leader}",
      "start the index replicas that are offline: a majority must run"),
  INDEX_UNWRITABLE(
      Level.CRITICAL,
      "this server cannot write to the index",
      "check its log and the drive with its data folder; in a cluster, a majority of the machines must run"),
  STATUS_UNKNOWN(
      Level.WARNING,
      "this server cannot determine the state of the store, so it cannot report faults",
      "check its log and its drives, run 'ninebark diagnose', and restart it"),
  PARTITION_DOWN(
      Level.CRITICAL,
      "partition {1} of the index is down: it has no leader among {index-1, index-2, index-3}",
      "start these servers; if they run, read their logs"),
  INDEX_DAMAGED(
      Level.CRITICAL,
      "a file of the index is damaged: {000012.sst}",
      "{the server restores the index from a mirror by itself; if this stays, see deploy/docs/operations/RECOVERY.md}"),
  REPLICAS_DIFFER(
      Level.CRITICAL,
      "index replica {a} has applied other changes than a peer, and no majority decides which is right",
      "start all machines; if this stays, test their memory, run 'ninebark diagnose', and report it with that file"),
  WRITES_LOST(
      Level.CRITICAL,
      "the index may lack acknowledged writes, because a machine was reverted to a snapshot or"
          + " cloned; the store is on hold, so it erases nothing and writes no backup",
      "run 'ninebark recover writes --to DIR' on {nas-1}, and then 'ninebark recover resume'"),
  INDEX_FULL(
      Level.CRITICAL,
      "nothing can be stored: {the device of the index is full}",
      "delete objects, or free what is short, and the store continues by itself; if the index is"
          + " on a full SSD, a restart moves its folder 'server' to another disk"),
  INDEX_REPLICA_OFFLINE(
      Level.WARNING,
      "index replica {index-2} has not responded for {5 min}{; if one more fails, the store stops}",
      "start it; to replace it, run 'ninebark node invite --replace NAME'"),
  PARTITION_REPLICA_OFFLINE(
      Level.WARNING,
      "partition {1} of the index lacks its replica on {index-2}",
      "wait, and stop no other replica, because the missing replica is repaired from the others;"
          + " if this warning stays, read the log of its server"),
  INDEX_REPLICA_LAGS(
      Level.WARNING,
      "index replica {index-2} lags by more than {30 s} in partition {0}",
      "stop no other replica; if it does not catch up, check its drive and its log, and restart it"),
  REPLICA_OUTVOTED(
      Level.WARNING,
      "index replica {a} differed from the majority {5 min} ago, and is replaced by a copy of theirs",
      "test the memory of that machine, run 'ninebark diagnose' there, and report it with that file"),
  COMMAND_FAILED(
      Level.WARNING,
      "the index failed to apply a command {5 min} ago, because of a bug; the command had no effect",
      "run 'ninebark diagnose', and report the bug with that file"),
  COMMANDS_FAILED_EARLIER(
      Level.OK,
      "the index has failed to apply {2 commands} in the past, because of a bug",
      "no action is needed if you have reported the bug, because such a command has no effect"),
  PARTITION_BUSY(
      Level.WARNING,
      Cause.TENANT,
      "partition {1} of the index {has too much load: 12000 of 10000 requests/s}",
      "wait: it is split automatically if this continues; a split cannot relieve a single hot"
          + " key, so spread such requests over more keys"),
  DATA_FOLDER_UNUSABLE(
      Level.WARNING,
      "the data folder {/srv/data} cannot be used, so the index is now on another drive",
      "free space on the drive of the data folder, or mount, repair or replace it; then restart the server"),
  INDEX_WAITS_FOR_DRIVES(
      Level.CRITICAL,
      "the index accepts no changes, because more than half of its drives are missing or fail: {/mnt/d2, /mnt/d3}",
      "bring these drives back; if they are lost for good, stop the server and run 'ninebark recover index'"),
  OTHER_HISTORY_KEPT(
      Level.WARNING,
      "{/mnt/d2/kept-history-1a2b3c4d} is a copy of the index that may have changes which the store lacks",
      "check your data, and then delete that folder; see deploy/docs/operations/RECOVERY.md"),
  OTHER_STORE_KEPT(
      Level.WARNING,
      "{/mnt/d2/kept-other-store-1a2b3c4d} is a former data folder with another root key or of another store",
      "move that folder off the drive, and keep it for as long as any data may need its key"),
  AUDIT_LOG_KEPT(
      Level.OK,
      "{/mnt/d2/kept-audit-1a2b3c4d} has an earlier audit log, of a former data folder or with a bad sector",
      "no action is needed; archive or delete that folder when you like"),
  INDEX_MIRRORS_MISSING(
      Level.WARNING,
      "{1 mirror of the index is} being created",
      "wait, and remove no disk before this is done"),
  INDEX_WITHOUT_MIRROR(
      Level.WARNING,
      "the index has no mirror, because its drive has too little free space: damage to its files"
          + " would lose objects",
      "delete objects, or enlarge the drive"),
  SPACE_UNUSABLE(
      Level.OK,
      "{13 TiB} of the larger drives cannot be used, because the other shards of {RS(2,2)} would have no room on the smaller drives",
      "no action is needed; for more space, {add a drive of 18 TiB, which gives up to 16 TiB more}"),
  FIRST_FOLDER_DRAINING(
      Level.WARNING,
      "the data folder still holds {7.0 GiB} of shards; objects that have not moved to the drives"
          + " yet would be lost with the drive of that folder",
      "wait: the objects move automatically, and their old shards are erased within half an hour"
          + " after that; if the amount does not fall, see 'ninebark lifecycle reencode' and the log"),
  DRIVE_OF_SEVERAL_MACHINES(
      Level.WARNING,
      "the machines {a, b} have disks on one drive, with the serial number {WD-WX11}; they fail"
          + " together, so less may fail than the figures say",
      "drain the disks of all but one of these machines from that drive; if these are different"
          + " drives, name them (see deploy/docs/operations/DRIVES.md)"),
  CLUSTER_ON_ONE_DRIVE(
      Level.OK,
      "all machines keep their data on one drive, with the serial number {WD-WX11}, whose failure"
          + " loses everything, whatever the figures say",
      "no action is needed for a trial; otherwise give each machine drives of its own"),
  ONE_DRIVE(
      Level.OK,
      "all data is on one drive, including the index and its mirror",
      "add drives (see deploy/docs/operations/DISKS.md) or start a backup; no action is needed if"
          + " the store has a backup, or if this drive is a mirrored RAID"),

  OBJECTS_LOST(
      Level.CRITICAL,
      "{3 stripes are} lost: too few shards are left",
      "run 'ninebark disk scrub status' to see which objects are affected, and bring back the disks"
          + " that held them"),
  OBJECTS_UNREADABLE(
      Level.CRITICAL,
      "some objects in {STANDARD} may be unreadable: too many disks are missing",
      "bring back the offline disks, and wait for those that are being restored"),
  NO_REDUNDANCY(
      Level.CRITICAL,
      "some objects in {STANDARD} become unreadable if one more disk fails",
      "{bring back the offline disks; missing shards are being repaired}"),
  UPLOADS_FAIL(
      Level.CRITICAL,
      "uploads to {STANDARD} fail: they need {5} writable disks in one placement group, and no"
          + " group has that many",
      "bring back the offline disks, or delete objects if disks are full"),
  REQUESTS_FAIL(
      Level.CRITICAL,
      "requests keep failing; {7 requests} failed in the last two minutes, the last one because: {the disk is full}",
      "see the log of this gateway"),
  REQUESTS_FAILED(
      Level.WARNING,
      "{7 requests} failed in the last two minutes, the last one because: {the disk is full}",
      "see the log of this gateway"),
  LESS_REDUNDANCY(
      Level.WARNING,
      "some objects in {STANDARD} survive only {1} of the usual {2} drive failures now",
      "{wait: missing shards are repaired automatically, or return with their disks}"),
  FEWER_SHARDS(
      Level.WARNING,
      "some objects in {STANDARD} may lack {1 shard} now",
      "{wait: missing shards are repaired automatically, or return with their disks}"),
  REDUNDANCY_UNVERIFIED(
      Level.WARNING,
      "some objects may lack shards, so fewer drives may fail until they are verified",
      "{wait: missing shards are repaired automatically, or return with their disks}"),
  AZ_UNVERIFIED(
      Level.WARNING,
      "it is not verified yet that all objects survive the failure of {az-2}",
      "stop no machine there until this warning is gone; waiting is enough, unless another finding asks for more"),
  AZ_NEEDED(
      Level.WARNING,
      "if {az-2} fails now, some objects become unreadable",
      "{wait, and stop nothing in that AZ: the data is repaired and rebalanced automatically}"),
  SHARDS_MISSING(Level.WARNING, "{4 stripes miss} a shard", "wait: they are being repaired"),

  /** Has a remedy for each {@link DiskFault}. */
  DISK_FAULTY(Level.WARNING, "disk {/mnt/d1 (/dev/sdb1)} {is offline}: {reason}{}", "{remedy}"),
  DISK_OFFLINE(
      Level.WARNING,
      "disk {nas-2:/mnt/d1} is offline",
      "put it back and restart its {node}; if it will not return: 'ninebark disk fail {nas-2:/mnt/d1}'"),
  DISK_WRITE_FAILED(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} failed a write: it takes no new data until a test write succeeds",
      "check the device and its cables; to replace it: 'ninebark disk replace {/mnt/d1}'"),
  DISK_FAILING(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} keeps failing, with {24 read errors}; {it stays in use until it is replaced}",
      "replace the drive: 'ninebark disk replace {/mnt/d1}'; if you have fixed a cable or a controller instead: 'ninebark disk clear {/mnt/d1}'"),
  DISK_ERRORS_RISE(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} has had a series of errors, with {6 read errors} so far; its drive may fail soon",
      "check the drive with 'smartctl -a', and its cables; to replace it: 'ninebark disk replace {/mnt/d1}'; to keep it: 'ninebark disk clear {/mnt/d1}'"),
  DISK_HAD_ERRORS(
      Level.OK,
      "disk {/mnt/d1 (/dev/sdb1)} has had {1 read error}",
      "no action is needed for isolated errors, because the store repairs their damage; to reset the counts: 'ninebark disk clear {/mnt/d1}'"),
  DISK_FULL(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} is full and takes no writes",
      "delete objects or add disks"),
  DISK_ALMOST_FULL(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} is {93} % full",
      "delete objects or add disks: a full disk takes no writes"),
  DISK_TAKEN_OVER(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} has failed; other disks have taken over its data",
      "remove it: 'ninebark disk remove {/mnt/d1}'"),
  DISK_GIVEN_UP(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} was given up, and its data is being re-encoded for the other disks",
      "wait; this needs free space, and cannot end while the store is on hold or still has lost objects"),
  DISK_FAILED(
      Level.WARNING,
      "disk {/mnt/d1 (/dev/sdb1)} has failed, and no other disk can take over its data{}",
      "replace the drive: 'ninebark disk replace {/mnt/d1}'"),
  DISK_OF_NODE_FAILED(
      Level.WARNING,
      "disk {node-1:/mnt/d1 (/dev/sdb1)} has failed, and no other disk can take over its data in"
          + " {8 placement groups}",
      "add a disk or a node in {az-1}"),
  DISKS_RESTORED(
      Level.WARNING,
      "{disk /mnt/d1 (/dev/sdb1) is} being restored: {2 GiB} of about {7 GiB}{, ready in about 40"
          + " s}",
      "wait, and remove no other disk before this is done"),
  REPAIR_WAITS(
      Level.WARNING,
      "repair waits for the offline disks: when so many are offline at once, they may have a"
          + " common cause and return together",
      "check {their mounts and cables; if they will not return, run 'ninebark disk fail'} for"
          + " each"),
  REPAIR_SUSPENDED(
      Level.WARNING,
      "repair is suspended for some minutes: many disks went offline at once, so the network is"
          + " the likely cause and they may return soon",
      "check their mounts and cables; if they have failed, run 'ninebark disk fail' for each"),
  AZ_OFFLINE(
      Level.WARNING,
      "AZ {az-2} with {3 nodes} is offline: {connection refused}",
      "bring it back; if it will not return, run 'ninebark node fail' for each of {node-4, node-5, node-6}"),
  NODE_TAKEN_OVER(
      Level.WARNING,
      "node {node-1} has failed; other nodes have taken over its data",
      "start it again, or remove it: 'ninebark node remove {node-1}'"),
  NODE_FAILED(
      Level.WARNING,
      "node {node-1} has failed, and no other disk can take over its data in {8 placement groups}",
      "start it again, or add a disk or a node in {az-1}"),
  AZ_LOST(
      Level.WARNING,
      "AZ {az-2} has failed; {the other AZs have taken over its data}",
      "add nodes in its place with 'ninebark node invite'; remove the failed nodes only after that"),
  NO_ROOM_FOR_NODE(
      Level.WARNING,
      "the cluster is almost too full to repair a failed node: {node-1} holds {160 TiB}, and the"
          + " nodes that would take over have {170 TiB} free",
      "delete objects, or add disks in {az-1}"),
  NO_ROOM_FOR_AZ(
      Level.OK,
      "if {node-1} is lost, the other AZs may lack room for its {116 TiB}: they have {58 TiB} free",
      "be prepared to replace that machine quickly, or add disks"),
  INDEX_IN_FEW_AZS(
      Level.WARNING,
      "the replicas of the index are in only {2 AZs}: the store stops while one of them is down, and recent small objects are lost if it is destroyed",
      "add replicas until they are in three AZs: 'ninebark node invite --roles index'"),
  FEW_REPLICAS_WITHOUT_MIRRORS(
      Level.WARNING,
      "the index has fewer than three replicas and lacks mirrors, because {it has several partitions}: a single drive can destroy a replica",
      "{merge them with 'ninebark index merge PARTITION'}, or add replicas until they are in three AZs"),
  GATEWAY_OFFLINE(
      Level.WARNING,
      "gateway {gw-2} is offline",
      "start it; if it will not return: 'ninebark node remove {gw-2}'"),
  OTHER_LIST(
      Level.WARNING,
      "machine {node-2} has another list of members than the index: {it also trusts gw-9}",
      "check 'ninebark node list'; then start {node-2} once with --rejoin and a token of 'ninebark node invite'"),
  DISKS_WAIT(
      Level.WARNING,
      "machine {node-2} has {1 new disk}, which the store does not use without your consent",
      "'ninebark node accept {node-2}' shows the result; if you have added no drive, distrust that machine"),
  GATEWAYS_IN_ONE_AZ(
      Level.OK,
      "the data and the index survive the failure of any one machine, but all gateways are in {az-1}",
      "to keep serving without that AZ, add a gateway elsewhere: 'ninebark node invite --roles gateway'"),
  ANY_MACHINE_MAY_FAIL(
      Level.OK,
      "any one machine may fail: reads and writes continue",
      "no action is needed; restart or replace only one machine at a time, and wait until this"
          + " note appears again before you continue with the next"),
  MACHINES_NEEDED(
      Level.WARNING,
      "if a machine in {room-b} fails now, some requests fail",
      "stop no machine there until this warning is gone; waiting is enough, unless another"
          + " finding asks for more"),
  ONE_AZ(
      Level.WARNING,
      "all machines are in one AZ: the store stops if any of them fails, and recent small objects are lost if the machine with the index is destroyed",
      "add machines in two other AZs: 'ninebark node invite'"),
  TWO_AZS(
      Level.WARNING,
      "the machines are in two AZs: the store stops while either of them is down, because the index"
          + " needs a majority; if either is destroyed, the index must be recovered",
      "add a machine in a third AZ: 'ninebark node invite'"),
  EARLIER_CODES(
      Level.WARNING,
      "{12 GiB of data} is still stored with {RS(10,4)}, which was chosen for an earlier set of"
          + " machines, so it may be lost if a machine is destroyed",
      "wait: it is re-encoded automatically"),
  EARLIER_CODES_SUFFICE(
      Level.OK,
      "{12 GiB of data} is being re-encoded from {RS(7,5)}, because the codes have changed",
      "no action is needed; this data also survives the loss of a machine in the meantime"),
  MACHINE_OFFLINE(
      Level.WARNING,
      "machine {nas-2} is offline: {connection refused}",
      "start it; if it will not return, replace it: 'ninebark node invite --replace {nas-2}', or rebuild its data on the others: 'ninebark node fail {nas-2}'"),
  MACHINE_SLOW(
      Level.WARNING,
      "machine {nas-2} or the link to it is much slower than the others, so its disks are avoided",
      "check its network if the round trip to it is long, and otherwise its drives and its load"),
  DISK_AVOIDED(
      Level.WARNING,
      "disk {/mnt/d2} is much slower than the others, so it is avoided",
      "check its drive and its cable, and whether another program uses it"),
  REPLICA_IMPAIRED(
      Level.WARNING,
      "the index avoids its replica on {nas-2}, because {its index drive is slow or hangs}",
      "check the network of that machine, and the drive with its data folder"),
  LINK_DOWN(
      Level.WARNING,
      "the link between {nas-1} and {nas-2} does not work, although both machines run",
      "check the cables, switches, firewalls and MTU between them, and do not replace either machine"),
  MACHINE_NOT_JOINED(
      Level.WARNING,
      "machine {nas-4} was admitted, but has not started yet",
      "start it, or remove it: 'ninebark node remove {nas-4}'"),
  MACHINE_REMOVED(
      Level.WARNING,
      "machine {nas-2} was removed, and other disks have not taken over all of its data yet",
      "wait; if this warning stays, add a machine in its place: 'ninebark node invite'"),
  KEY_SERVICE_FAILS(
      Level.CRITICAL,
      "the key service does not decrypt the root key: {access denied}",
      "check 'key-service' in the configuration, and the rights of its credentials"),
  ROOT_KEY_NOT_SAVED(
      Level.WARNING,
      "this gateway cannot save the newest version of the root key",
      "make the file root.key writable, or append the version to NINEBARK_ROOT_KEY, within 30 days"
          + " after the rotation"),
  KEY_DELETION(
      Level.WARNING,
      Cause.TENANT,
      "{KMS key photos is deleted in 5 d}",
      "to keep it: 'aws kms cancel-key-deletion --key-id KEY'"),
  ROOT_KEY_WITHOUT_COPY(
      Level.OK,
      "there is no copy of the root key, without which the data cannot be read",
      "ninebark keys root backup FILE"),
  ROOT_KEY_COPY_OVERDUE(
      Level.WARNING,
      "the store holds data, but there is no copy of the root key, without which that data cannot be read",
      "run 'ninebark keys root backup FILE', and keep the file away from the store"),
  SHARES_MISSING(
      Level.WARNING,
      "the shares of the keys are missing or not verified on disk {/mnt/d1 (/dev/sdb1)}{}",
      "wait, and take out no other disk: they are written within seconds; if this warning stays, bring back the offline disks, or see the log of that machine"),
  SECRET_FILE_DAMAGED(
      Level.WARNING,
      "a file with keys in the data folder of {nas-2} cannot be repaired: {no space left}",
      "remove the cause before you restart that server, because the running server still has the keys and writes them again"),
  DATA_FOLDER_NEEDED(
      Level.CRITICAL,
      "if the drive with the data folder fails now, the store loses {the root key}",
      "bring back or replace the offline disks, and take out no other disk; if the root key has no copy, run 'ninebark keys root backup FILE'"),
  DATA_FOLDER_LIMITS(
      Level.OK,
      "fewer disks may fail than the code allows, because a data folder is on one of them: the failure of {2 drives} can lose {the root key}",
      "{ninebark keys root backup FILE}"),
  START_NEEDS_RECOVERY(
      Level.OK,
      "after the failure of {2 drives} at once, no data is lost, but a server that was off may not start by itself",
      "in that case, run 'ninebark recover index', which asks for your copy of the root key if fewer than half of the drives are left"),
  CERTIFICATE_EXPIRED(
      Level.CRITICAL,
      "the TLS certificate has expired: clients refuse to connect",
      "renew it; the server uses changed files without a restart"),
  CERTIFICATE_EXPIRES(
      Level.WARNING,
      "the TLS certificate expires in {9 d}",
      "renew it; the server uses changed files without a restart"),

  QUOTA_ALMOST_FULL(
      Level.WARNING,
      Cause.TENANT,
      "{bucket photos} uses {95 %} of its quota{}",
      "delete objects, or raise the quota; see 'ninebark bucket quota show'"),
  CLOCK_DIFFERS(
      Level.WARNING,
      "the clock of {c} is {365 d ahead of} the other machines, so the store ignores it, and that machine leads nothing",
      "correct the clock of {c}; see 'ninebark node clock status'"),
  CLOCKS_BEHIND(
      Level.WARNING,
      "the clock is {30 d} behind the store's time, so no lock ends, nothing expires, and clients with the right time may be refused",
      "correct the clock, or run 'ninebark node clock confirm' if it is right"),
  CLOCKS_FAR_AHEAD(
      Level.WARNING,
      "the clock is {30 d} ahead of the store's time, after a downtime or a jump, so locks end and data expires that much later",
      "correct the clock, or run 'ninebark node clock confirm' if it is right"),
  TIME_CATCHES_UP(
      Level.OK,
      "the store's time is catching up with a downtime or a jump of the clock, so locks end and data expires up to {2 h} late",
      "no action is needed if the clock is right; 'ninebark node clock confirm' ends the delay at once"),
  WEAKER_CODE_IN_USE(
      Level.OK,
      "some data is still stored with {RS(4,2)}, which survives fewer failures than the present codes",
      "wait: it is re-encoded automatically"),
  OTHER_CODES(
      Level.OK,
      "{RS(4,3) would hold 14 % more than the present code RS(3,3)}",
      "'ninebark disk codes' shows the space and the nines before and after, and changes the codes if you agree"),
  BELOW_GOAL(
      Level.OK,
      "the durability of {STANDARD} is {9.4} nines, below the goal of {11.0}",
      "{add 1 drive}; see 'ninebark durability --live'"),
  DISKS_SLEEP(
      Level.OK,
      "idle disks may sleep, so a failed drive is only noticed when it is used; the disks were last verified within {3 d}",
      "no action is needed; to verify the disks now, run 'ninebark disk scrub start'"),
  SCRUB_TOO_SLOW(
      Level.WARNING,
      "scrubbing cannot keep its interval: at the measured rate, reading a disk takes {20 d}",
      "raise scrub.hdd-interval or scrub.flash-interval to at least that time, or add disks"),
  SCRUB_LATE(
      Level.WARNING,
      "scrubbing is late: some data was not read for {20 d}",
      "see which disks: 'ninebark disk scrub status'"),
  REENCODING_FAILS(
      Level.WARNING,
      "{12} versions could not be re-encoded, so they may be less durable than the other objects"
          + " of their storage class",
      "see the log for the reason, then run 'ninebark lifecycle reencode all'"),
  WORKER_LATE(
      Level.WARNING,
      "the background worker '{repair}' is late: its oldest due work has waited for {3 d}",
      "it catches up by itself if the drives allow; if the time keeps growing, see the log, reduce the load, or add drives"),
  WORKER_BEHIND_CLIENTS(
      Level.WARNING,
      Cause.TENANT,
      "the background worker '{re-encoding}' is late: its oldest due work has waited for {3 d}",
      "it catches up by itself if clients add less work; if the time keeps growing, see the log, limit the rate of the busiest account, or add drives"),
  WORKER_FAILS(
      Level.WARNING,
      "the background worker '{garbage collection}' has failed for {20 min}: {internal error}{}",
      "see the log of this process; the worker retries by itself"),
  AUDIT_FAILS(
      Level.WARNING,
      "the audit log cannot be written, so its events are lost: {no space left}",
      "free space in the folder 'audit' of the data folder, or repair its drive"),
  AUDIT_COPY_FAILS(
      Level.WARNING,
      "the audit log cannot be copied: {connection refused}",
      "repair the destination, or correct its address; the waiting lines are then sent"
          + " automatically"),
  NOTIFICATIONS_FAIL(
      Level.WARNING,
      Cause.TENANT,
      "notifications of {bucket photos} to {arn:minio:sqs::thumbnails:webhook} have been failing"
          + " for {5 min}: {connection refused}{}",
      "repair the receiver, or correct its address in the configuration; the waiting"
          + " notifications are then sent automatically"),
  REPLICATION_FAILS(
      Level.WARNING,
      Cause.TENANT,
      "changes of {bucket photos} have not been replicated to"
          + " {arn:minio:replication::other-9000:photos} for {5 min}: {connection refused}{}",
      "repair the connection or the target; the waiting changes are then replicated automatically"),
  TIER_PROBLEM(
      Level.WARNING,
      "the remote tier {COLD} {has no recent check}",
      "see 'ninebark lifecycle tier list'"),
  TIER_CHECKED(
      Level.OK,
      "the remote tier {COLD} keeps one copy of each of its objects at its provider, and {passed"
          + " its check 3 h ago}",
      "no action is needed; 'ninebark lifecycle tier list' shows how much the tier holds"),
  BACKUP_PROBLEM(
      Level.WARNING,
      "the backup {is 2 h behind}",
      "run 'ninebark backup status' to see the next step"),
  BACKUP_MISSING(
      Level.WARNING,
      "this store was restored, and has no backup of its own",
      "run 'ninebark backup start --to URL' with a new folder, or 'ninebark backup stop' if this"
          + " store needs no backup"),
  RESTORE_HOLD(
      Level.WARNING,
      "after a restore, {the store} is on hold: its lifecycle rules, notifications, replication,"
          + " tiers and backup are paused",
      "when everything is restored, check the output of 'ninebark recover preview', and run"
          + " 'ninebark recover resume'"),
  BACKUP_CHECKED(
      Level.OK,
      "the backup is {20 s} behind, and {passed its check 3 h ago}",
      "no action is needed; 'ninebark backup list' shows the restore points"),
  SITE_LACKS_VERSIONS(
      Level.WARNING,
      Cause.TENANT,
      "replication {to other-9000}: {3 versions are} missing at the target; {the sites were last"
          + " verified equal 2 h ago}",
      "run 'ninebark replicate missing' to see why; once you have removed the cause, these"
          + " versions are retried automatically"),
  SITE_NOT_VERIFIED(
      Level.WARNING,
      Cause.TENANT,
      "replication {to other-9000}: the target may lack versions; {whether the sites are equal is"
          + " not verified yet}",
      "wait until both sites are compared; 'ninebark replicate status' at the source shows each"
          + " bucket"),
  SOURCE_SILENT(
      Level.WARNING,
      "replication from {10.1.0.5}: the source has not reported for {12 min}, and its later changes"
          + " may be missing here; {the sites were last verified equal 2 h ago}",
      "check the source and the connection; if the source was set up again, run 'ninebark"
          + " replicate start' there; if it is gone for good, run 'ninebark replicate forget'"
          + " here to end this warning"),
  SITE_EQUAL(
      Level.OK,
      "replication {to other-9000}: no version has failed; {the sites were last verified equal 2"
          + " h ago}",
      "no action is needed: the sites are compared regularly, and after each restart"),
  DELIVERY_REFUSED(
      Level.WARNING,
      Cause.TENANT,
      "{the access log of bucket photos cannot be stored in bucket logs: Access Denied}{}",
      "correct the policy of the target bucket; if log lines are being dropped, limit the request"
          + " rate of the account"),
  ALERTS_FAIL(
      Level.WARNING,
      "alerts do not reach the receiver {phone}: {connection refused}",
      "repair the receiver, or correct it with 'ninebark alerts add'; the delivery is retried automatically"),
  UNWATCHED(
      Level.OK,
      "nobody is told when a drive fails, so the nines assume an owner who looks every day",
      "ninebark alerts add --help"),
  MIGRATING(
      Level.OK,
      "the migration of {a bucket} from another store is not finished: {photos}",
      "run 'ninebark migrate' to copy the remaining objects, and then 'ninebark migrate finish'");

  private static final Pattern HOLE = Pattern.compile("\\{([^}]*)}");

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
  private final String what;
  private final String remedy;

  FindingText(Level level, String what, String remedy) {
    this(level, Cause.STORE, what, remedy);
  }

  FindingText(Level level, Cause cause, String what, String remedy) {
    this.cause = cause;
    this.level = level;
    this.what = what;
    this.remedy = remedy;
  }

  /** Returns the text for a worker that is late. */
  public static FindingText ofLateWorker(String name) {
    return WORKERS_FOR_CLIENTS.contains(name) ? WORKER_BEHIND_CLIENTS : WORKER_LATE;
  }

  Cause cause() {
    return cause;
  }

  /**
   * Returns the finding with these values for the words in braces, first those of what was found,
   * then those of the remedy.
   */
  public Finding with(Object... values) {
    long holes = Texts.matches(HOLE, what).count();
    if (values.length != holes + Texts.matches(HOLE, remedy).count()) {
      throw new IllegalArgumentException(this + ": found " + values.length + " values");
    }
    return new Finding(
        level,
        fill(what, values, 0),
        fill(remedy, values, (int) holes),
        name(),
        holes == 0 ? "" : values[0].toString());
  }

  private static String fill(String text, Object[] values, int from) {
    int next = from;
    var filled = new StringBuilder();
    var hole = HOLE.matcher(text);
    while (hole.find()) {
      hole.appendReplacement(filled, Matcher.quoteReplacement(values[next++].toString()));
    }
    return hole.appendTail(filled).toString();
  }

  /** Returns the finding with its example values. */
  Finding example() {
    return new Finding(
        level,
        HOLE.matcher(what).replaceAll("$1"),
        HOLE.matcher(remedy).replaceAll("$1"),
        name(),
        "");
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
