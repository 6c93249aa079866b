package ninebark.deploy.membership;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.record.Since;

/**
 * A reply of a {@link ninebark.storagenode.trust.MemberPort}, as JSON. A request is an {@link
 * Applicant} from a machine that has proved a secret, or a {@link Greeting}. An empty request only
 * asks whom the machine trusts.
 *
 * @param reason a sentence for operators, if the request was not granted; or the result of a join
 * @param machines the list of members, for a machine that is on it
 * @param secrets for a machine that was admitted
 * @param waiting the machine that responds, if it is no member either
 * @param disks the caller's disks in the cluster map, if it has asked a running gateway for them
 * @param hasRunningTwin true if a process with the key of a starting caller runs at its address
 */
public record MemberReply(
    Outcome outcome,
    String reason,
    Optional<Machines> machines,
    Optional<Secrets> secrets,
    Optional<Waiting> waiting,
    @Since(3) Optional<Set<DiskId>> disks,
    @Since(4) boolean hasRunningTwin) {

  public enum Outcome {
    GRANTED,
    /** The request may be granted soon. */
    NOT_YET,
    REFUSED
  }

  /**
   * All that a new member needs beside the list. What it must not have, or has already, is empty.
   *
   * @param rootKeys the versions of the root key in hexadecimal, oldest first
   * @param hasRootKeyBackup true if the operator has a copy of the root key
   * @param certificate for a machine that only stores
   */
  public record Secrets(
      String authorityCertificate,
      String authorityKey,
      List<String> rootKeys,
      boolean hasRootKeyBackup,
      String accessKey,
      String secretKey,
      @Since(3) Optional<String> certificate) {
    /** Omits the secrets. */
    @Override
    public String toString() {
      return "Secrets";
    }
  }

  /** An empty machine that waits for a cluster, and the fingerprint of its key. */
  public record Waiting(Applicant applicant, String key) {}

  private MemberReply(
      Outcome outcome,
      String reason,
      Optional<Machines> machines,
      Optional<Secrets> secrets,
      Optional<Waiting> waiting) {
    this(outcome, reason, machines, secrets, waiting, Optional.empty(), false);
  }

  public static MemberReply list(Machines machines) {
    return new MemberReply(
        Outcome.GRANTED, "", Optional.of(machines), Optional.empty(), Optional.empty());
  }

  public static MemberReply admitted(Machines machines, Secrets secrets) {
    return new MemberReply(
        Outcome.GRANTED, "", Optional.of(machines), Optional.of(secrets), Optional.empty());
  }

  public static MemberReply waiting(Waiting self) {
    return new MemberReply(
        Outcome.NOT_YET,
        "it waits for a cluster too",
        Optional.empty(),
        Optional.empty(),
        Optional.of(self));
  }

  public static MemberReply notYet(String reason) {
    return new MemberReply(
        Outcome.NOT_YET, reason, Optional.empty(), Optional.empty(), Optional.empty());
  }

  public static MemberReply refused(String reason) {
    return new MemberReply(
        Outcome.REFUSED, reason, Optional.empty(), Optional.empty(), Optional.empty());
  }

  MemberReply withReason(String text) {
    return new MemberReply(outcome, text, machines, secrets, waiting, disks, hasRunningTwin);
  }

  MemberReply withDisks(Set<DiskId> inMap) {
    return new MemberReply(
        outcome, reason, machines, secrets, waiting, Optional.of(inMap), hasRunningTwin);
  }

  MemberReply withRunningTwin() {
    return new MemberReply(outcome, reason, machines, secrets, waiting, disks, true);
  }
}
