package ninebark.deploy.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.PrivateFile;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.ProcessRole;

/**
 * The file {@code membership} of a data folder: all that a machine must remember to be a member of
 * a cluster. It is secret. Like the root key, it is shared among the machine's drives, so the
 * machine stays a member if the drive with its data folder fails.
 *
 * <p>The file has the line {@code ninebark membership 1}, this record as JSON, and the line {@code
 * crc32c HEX} with the checksum of the text before it.
 *
 * @param machines this machine's copy of the list, in which its key identifies it
 * @param disks the disks of this machine, with the names of nodes and AZs that a single server
 *     gives them. The cluster knows them by the machine's name and AZ instead
 * @param newDisks those of the disks that were not added to the cluster map yet
 * @param invitations the tokens that this machine has made
 * @param authoritative the {@link #authoritativeList}, if it differs from the copy. Only this part
 *     is passed on, or written to the index. A machine that only stores has no other source, so
 *     there it differs only in the machine's own entry
 */
public record Membership(
    Stage stage,
    MemberKeys keys,
    Machines machines,
    List<DiskLocation> disks,
    Set<DiskId> newDisks,
    List<Invitation> invitations,
    @Since(4) Optional<Machines> authoritative) {
  private static final int MAX_INVITATIONS = 100;

  /** An expired token is remembered for so long, to say why it is refused. */
  private static final Duration REMEMBERED = Duration.ofDays(1);

  private static final String FIRST_LINE = "ninebark membership 1\n";
  private static final String CHECKSUM = "crc32c ";

  /** The steps on the way into a cluster. An interrupted start continues with its step. */
  public enum Stage {
    /** A single server that has made a token. This stage is never saved. */
    INVITING,
    /** A single server whose next start turns it into the first member. */
    CONVERTING,
    /** An empty machine that has its key, and asks to be admitted. */
    JOINING,
    MEMBER,
    /** The last member, whose next start turns it into a single server. */
    @Since(3)
    LEAVING
  }

  /**
   * A token that this machine has made.
   *
   * @param rootKeyCount the number of versions that the root key had when the token was made
   * @param replaces the name of the member whose place the new machine takes
   * @param usedBy the fingerprint of the key that has used the token. That machine may use it
   *     again, because it may not have received the reply
   * @param roles those of the new machine; all, if a stored token names none
   */
  public record Invitation(
      String secret,
      Instant expiry,
      int rootKeyCount,
      Optional<String> replaces,
      Optional<String> usedBy,
      @Since(3) Set<ProcessRole> roles,
      @Since(3) Set<JoinReview.Loss> acceptedLosses) {
    public Invitation {
      roles = roles.isEmpty() ? ProcessRole.ALL : Set.copyOf(roles);
      acceptedLosses = Set.copyOf(acceptedLosses);
    }

    private Invitation usedBy(String key) {
      return new Invitation(
          secret, expiry, rootKeyCount, replaces, Optional.of(key), roles, acceptedLosses);
    }

    /** Omits the secret. */
    @Override
    public String toString() {
      return "Invitation[" + expiry + "]";
    }
  }

  public Membership {
    disks = List.copyOf(disks);
    newDisks = Set.copyOf(newDisks);
    invitations = List.copyOf(invitations);
    authoritative = authoritative.filter(list -> !list.equals(machines));
  }

  /** Returns the membership of a machine that knows no other yet. */
  public static Membership of(Stage stage, MemberKeys keys) {
    return new Membership(
        stage, keys, new Machines(List.of()), List.of(), Set.of(), List.of(), Optional.empty());
  }

  /** Returns this machine; there is none while it is joining. */
  public Machine self() {
    return machines.withKey(keys.fingerprint()).orElseThrow();
  }

  /**
   * Returns the <em>authoritative</em> entries, which come from the index, from an admission, or
   * from each machine about its own address. All other entries of the copy are <em>reported</em>:
   * they were taken from the lists of other members.
   */
  Machines authoritativeList() {
    return authoritative.orElse(machines);
  }

  /** Returns this machine as it describes itself, whatever other members have reported about it. */
  Machine ownClaim() {
    return authoritativeList().withKey(keys.fingerprint()).orElseThrow();
  }

  public Membership with(Stage next) {
    return new Membership(next, keys, machines, disks, newDisks, invitations, authoritative);
  }

  /** Replaces the whole copy of the list. */
  public Membership with(Machines known) {
    return withLists(known, known);
  }

  private Membership withLists(Machines trusted, Machines authoritativeEntries) {
    return new Membership(
        stage, keys, trusted, disks, newDisks, invitations, Optional.of(authoritativeEntries));
  }

  /** Adds changes that this machine has made or has seen in the index. */
  Membership withChanges(Machines changed) {
    return withLists(machines.merge(changed), authoritativeList().merge(changed));
  }

  /** See {@link Machines#withClaim}. */
  Membership withClaim(String key, Machine claimed) {
    return withLists(machines.withClaim(key, claimed), authoritativeList().withClaim(key, claimed));
  }

  /** Takes the list of the index, which replaces all reported entries. */
  Membership withListOfIndex(Machines stored) {
    return with(stored.merge(authoritativeList()));
  }

  /**
   * Follows the {@link ListVote} of other members. A key holder drops no authoritative entry,
   * because it may need that member to reach the index.
   *
   * @param copies the lists of other members, by their keys
   */
  Membership withCopies(Map<String, Machines> copies) {
    var own = ListVote.ownEntry(authoritativeList(), keys.fingerprint(), copies).orElse(self());
    var elected = ListVote.count(machines, keys.fingerprint(), copies).replacing(own);
    return self().holdsKeys()
        ? withLists(elected.merge(authoritativeList()), authoritativeList())
        : withLists(elected, elected.replacing(ownClaim()));
  }

  public Membership withDisks(List<DiskLocation> all, Set<DiskId> notInMap) {
    return new Membership(stage, keys, machines, all, notInMap, invitations, authoritative);
  }

  /** Adds an invitation, and forgets those that have long expired. */
  Membership withInvitation(Invitation added, Instant now) {
    var kept = new ArrayList<>(invitations);
    kept.removeIf(one -> one.expiry().plus(REMEMBERED).isBefore(now));
    if (kept.size() >= MAX_INVITATIONS) {
      kept.removeFirst();
    }
    kept.add(added);
    return new Membership(stage, keys, machines, disks, newDisks, kept, authoritative);
  }

  /** Binds an invitation to the key that has used it. */
  Membership withUsed(Invitation used, String key) {
    var marked = invitations.stream().map(one -> one.equals(used) ? one.usedBy(key) : one).toList();
    return new Membership(stage, keys, machines, disks, newDisks, marked, authoritative);
  }

  /** Returns the disks of this machine as the cluster knows them. */
  public List<DiskLocation> announcedDisks() {
    return disks.stream().map(self()::locate).toList();
  }

  /** Returns the announced disks that were not added to the cluster map yet. */
  List<DiskLocation> joiningDisks() {
    return announcedDisks().stream().filter(disk -> newDisks.contains(disk.disk())).toList();
  }

  /** Forgets the disks that an operator has removed from the map, so that no start opens them. */
  Membership withDisksInMap(Set<DiskId> inMap) {
    return withDisks(disks.stream().filter(disk -> inMap.contains(disk.disk())).toList(), Set.of());
  }

  /** Reads the file of a data folder; empty for a single server. */
  public static Optional<Membership> read(Path data) throws IOException {
    var file = data.resolve(DataFolder.MEMBERSHIP);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    var text = PrivateFile.read(file);
    int end = text.lastIndexOf(CHECKSUM);
    if (!text.startsWith(FIRST_LINE)
        || end < 0
        || !text.equals(withChecksum(text.substring(0, end)))) {
      throw new IOException(
          file
              + ": is damaged, or was written by a newer release. With several drives, delete the"
              + " file, and the next start restores it from them. Otherwise replace this machine:"
              + " 'ninebark node invite --replace NAME'");
    }
    return Optional.of(parse(text));
  }

  private static Membership parse(String text) {
    return AdminJson.read(
        text.substring(FIRST_LINE.length(), text.lastIndexOf(CHECKSUM)), Membership.class);
  }

  /**
   * Returns this membership with those of the same machine on its disks, which are newer after a
   * revert of the data folder.
   */
  List<Membership> versions(NinebarkConfig config) throws IOException {
    return Stream.concat(Stream.of(this), onDisks(config).stream())
        .filter(one -> one.keys.fingerprint().equals(keys.fingerprint()))
        .toList();
  }

  /** Returns all memberships that the shares on the listed disks restore. */
  static List<Membership> onDisks(NinebarkConfig config) throws IOException {
    return DiskFolders.MEMBERSHIP.findAll(DiskFolders.holders(config).usable()).stream()
        .filter(text -> text.startsWith(FIRST_LINE))
        .map(Membership::parse)
        .toList();
  }

  public void write(Path data) throws IOException {
    Folders.writePrivately(data.resolve(DataFolder.MEMBERSHIP), text());
  }

  /** Returns the content of the file. */
  String text() {
    return withChecksum(FIRST_LINE + AdminJson.write(this));
  }

  private static String withChecksum(String text) {
    return text + CHECKSUM + BlockChecksums.hexCrc(text) + "\n";
  }
}
