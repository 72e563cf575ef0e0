package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Plural;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the connections and the publishes of the logins that have limits. Any thread.
 *
 * <p>Each rate is a token bucket that holds one second's worth. It is kept as the time until which
 * the login's publishes have used up the rate. A publish is counted whole, whatever its size, and a
 * time in the future is a debt that the login then waits off. The time only grows, so connections
 * that each wait for the time after their own publish take turns.
 */
public final class LoginUsage {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MIN_SWEEP = 1_024;

  private final LongSupplier nanos;

  // Guarded by this.

  private final Map<String, Account> accounts = new HashMap<>();
  private int sweepAt = MIN_SWEEP;

  public LoginUsage(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /**
   * Counts a connection of a login.
   *
   * @param clientId connections with the same ID count as one, because the newer replaces the
   *     older, which may be dead; empty if there is none
   * @param before the connection's earlier seat, which it gives up unless this call throws
   * @return null if the login has no limits
   * @throws BlipException.QueueFull if the login has all the connections that it may have
   */
  @Nullable Seat take(Principal principal, String clientId, @Nullable Seat before) {
    LoginPolicy policy = principal.permissions().policy();
    Seat next = policy.limitsAnything() ? seat(principal.name(), policy, clientId, before) : null;
    if (before != null) {
      before.leave();
    }
    return next;
  }

  private synchronized Seat seat(
      String login, LoginPolicy policy, String clientId, @Nullable Seat before) {
    long now = nanos.getAsLong();
    if (accounts.size() >= sweepAt) {
      accounts.values().removeIf(account -> account.isUnused(now));
      sweepAt = Math.max(MIN_SWEEP, 2 * accounts.size());
    }
    Account account = accounts.computeIfAbsent(login, _ -> new Account(now));
    Object holder = before != null ? before.holder : clientId.isEmpty() ? new Object() : clientId;
    int most = policy.connections();
    if (most != 0 && account.holders.size() >= most && !account.holders.containsKey(holder)) {
      throw new BlipException.QueueFull(
          "%s may have at most %s; close one, or raise its %s"
              .formatted(login, Plural.plain(most, "connection"), LoginPolicy.CONNECTIONS));
    }
    account.holders.merge(holder, 1, Integer::sum);
    return new Seat(account, policy, holder);
  }

  synchronized int logins() {
    return accounts.size();
  }

  private static final class Account {
    /** The number of seats of each holder. Guarded by the usage's lock. */
    final Map<Object, Integer> holders = HashMap.newHashMap(1);

    // Guarded by this.

    private long messagesUntilNanos;
    private long bytesUntilNanos;

    Account(long now) {
      messagesUntilNanos = now - SECOND_NANOS;
      bytesUntilNanos = now - SECOND_NANOS;
    }

    synchronized long spend(LoginPolicy policy, int messages, long bytes, long now) {
      messagesUntilNanos = later(messagesUntilNanos, messages, policy.messagesPerSecond(), now);
      bytesUntilNanos = later(bytesUntilNanos, bytes, policy.bytesPerSecond(), now);
      return debtNanos(now);
    }

    private static long later(long untilNanos, long amount, long perSecond, long now) {
      long cost = perSecond == 0 ? 0 : Math.ceilDiv(amount * SECOND_NANOS, perSecond);
      return now + Math.max(untilNanos - now, -SECOND_NANOS) + cost;
    }

    private synchronized long debtNanos(long now) {
      return Math.max(messagesUntilNanos - now, bytesUntilNanos - now);
    }

    boolean isUnused(long now) {
      return holders.isEmpty() && debtNanos(now) <= -SECOND_NANOS;
    }
  }

  /** One connection's place among those of its login. Used on the connection's event loop. */
  final class Seat {
    private final Account account;
    private final LoginPolicy policy;
    private final Object holder;

    private Seat(Account account, LoginPolicy policy, Object holder) {
      this.account = account;
      this.policy = policy;
      this.holder = holder;
    }

    /** Counts a publish, and returns how long the next one must wait; 0 if it need not. */
    long spend(int messages, long bytes) {
      return Math.max(0, account.spend(policy, messages, bytes, nanos.getAsLong()));
    }

    /** Stops counting the connection. Call it once. */
    void leave() {
      synchronized (LoginUsage.this) {
        account.holders.merge(holder, -1, Integer::sum);
        account.holders.remove(holder, 0);
      }
    }
  }
}
