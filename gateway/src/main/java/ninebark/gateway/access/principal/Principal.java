package ninebark.gateway.access.principal;

import java.util.Optional;
import ninebark.gateway.access.policy.Caller;
import ninebark.metadata.AccountId;
import ninebark.storagenode.ClientId;

/** The sender of a request. */
public sealed interface Principal {
  /** Returns the account that owns the objects that the principal writes. */
  AccountId account();

  /** The sender of a request without credentials. */
  record Anonymous() implements Principal {
    /** S3's account id for anonymous users. It is shorter than the ids of accounts. */
    private static final AccountId NOBODY = new AccountId("65a011a29cdf8ec533ec3d1ccaae921c");

    @Override
    public AccountId account() {
      return NOBODY;
    }
  }

  /**
   * The sender of a request that was signed with an access key of this account.
   *
   * @param displayName name of the account
   */
  record Authenticated(AccountId account, String displayName, String accessKeyId, KeyHolder holder)
      implements Principal {
    /** Returns the user who has requested these credentials of a federated user. */
    public Optional<Authenticated> issuer() {
      return holder
          .issuer()
          .map(user -> new Authenticated(account, displayName, accessKeyId, user));
    }
  }

  /**
   * A service of the store that writes to buckets on behalf of a bucket.
   *
   * @param name as in policies, such as {@code logging.s3.amazonaws.com}
   */
  record Service(String name, String sourceBucket, AccountId sourceAccount) implements Principal {
    /** Owns nothing: what a service writes belongs to the owner of the bucket. */
    private static final AccountId SERVICES = new AccountId("5e4f1ce5".repeat(8));

    @Override
    public AccountId account() {
      return SERVICES;
    }
  }

  /** Returns the unit of fairness: a user, or all sessions of a role together. */
  default ClientId client() {
    return switch (this) {
      case Anonymous() -> new ClientId(account().value(), "");
      case Service service -> new ClientId(account().value(), service.name());
      case Authenticated authenticated -> {
        var id = authenticated.holder().id();
        int session = id.indexOf(':');
        yield new ClientId(account().value(), session < 0 ? id : id.substring(0, session));
      }
    };
  }

  /** Returns the names by which policies refer to the principal. */
  default Caller caller() {
    return switch (this) {
      case Anonymous() -> Caller.ANONYMOUS;
      case Service service -> Caller.ofService(service.name());
      case Authenticated authenticated -> authenticated.holder().caller();
    };
  }
}
