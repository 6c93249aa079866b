package ninebark.bench.jmh;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.Rate;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.metadata.AccountId;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/**
 * A gateway with many users, each with an access key: a decision for one of them who has 10
 * policies of 2 KB, a change of an identity, and the start. The index is in memory.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class IdentityBenchmark {
  private static final int POLICIES = 10;
  private static final AccountId OWNER = new AccountId("a".repeat(64));

  @Param({"100", "100000"})
  private int users;

  private final Accounts accounts = new Accounts(List.of(new Account(OWNER, "root", Map.of())));
  private final SecretBox secrets = new SecretBox(new byte[32]);
  private final MemoryIndex index = new MemoryIndex();
  private Identities identities;
  private double requestRate = 1;

  /** The identities in the order of their changes. */
  private static final class MemoryIndex implements Index {
    private final Map<String, Query.IdentityChange> changes = new LinkedHashMap<>();
    private List<Query.IdentityChange> inOrder = List.of();
    private long epoch;

    @Override
    @SuppressWarnings("unchecked")
    public <R extends Reply> R submit(Command<R> command) {
      epoch++;
      var changed = new ArrayList<Query.IdentityChange>();
      ((Command.ChangeIdentities) command)
          .documents()
          .forEach((name, text) -> changed.add(new Query.IdentityChange(name, epoch, text)));
      changed.forEach(change -> changes.remove(change.name()));
      changed.forEach(change -> changes.put(change.name(), change));
      inOrder = changed;
      return (R) new Reply.ChangeIdentities.Changed(epoch);
    }

    @Override
    public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
      throw new UnsupportedOperationException("not needed");
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R> R query(Query<R> query) {
      return switch (query) {
        case Query.ReadAccessState _ ->
            (R) new Query.AccessState(epoch, Optional.empty(), Optional.empty());
        case Query.ListIdentityChanges(long after, int _) ->
            (R)
                new Query.IdentityChanges(
                    after == epoch - 1 ? inOrder : List.copyOf(changes.values()), false);
        default -> throw new UnsupportedOperationException(query.toString());
      };
    }
  }

  @Setup
  public void create() throws IOException {
    identities = open();
    var policies =
        IntStream.range(0, POLICIES)
            .mapToObj(
                i -> new IdentityImport.Policy("policy-" + i, PolicyBenchmark.identityPolicy(i)))
            .toList();
    var names = policies.stream().map(IdentityImport.Policy::name).toList();
    var all =
        IntStream.range(0, users)
            .mapToObj(i ->
                new IdentityImport.User(
                    "user-" + i,
                    List.of(
                        new IdentityImport.Key(
                            "AKIA" + i, "secret-" + i, true, IamResource.KeyLimits.NONE)),
                    names,
                    List.of()))
            .toList();
    var refused = identities.add(new IdentityImport(policies, List.of(), all), false);
    if (!refused.refused().isEmpty() || !(decide() instanceof Authorizer.Decision.Allow)) {
      throw new IllegalStateException("the request must be allowed");
    }
  }

  private Identities open() throws IOException {
    return Identities.open(accounts, index, secrets, (_, _) -> {}, Instant::now);
  }

  /** Finds the user of an access key and evaluates the policies for one request. */
  @Benchmark
  public Authorizer.Decision decide() {
    var key = identities.find("AKIA" + (users - 1), Optional.empty()).orElseThrow();
    return Authorizer.decide(
        new Authorizer.AccessRequest(
            key.principal(),
            "s3:GetObject",
            "arn:aws:s3:::bucket/shared/reports/2026/12.csv",
            PolicyBenchmark.VALUES));
  }

  /** Changes one identity, and decides the next request of a user. */
  @Benchmark
  public Authorizer.Decision change() {
    try {
      requestRate = requestRate % 1_000 + 1;
      identities.setRate(
          new Rate.Target(OWNER.number(), Rate.Scope.ACCOUNT, ""),
          Optional.of(new Rate(Optional.of((long) requestRate), Optional.empty())));
      return decide();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /** Reads all identities, as a gateway does when it starts. */
  @Benchmark
  public Identities start() throws IOException {
    return open();
  }
}
