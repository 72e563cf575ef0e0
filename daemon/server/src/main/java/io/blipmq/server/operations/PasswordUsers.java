package io.blipmq.server.operations;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Users;
import io.blipmq.server.config.ApiKeys;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.User;
import io.blipmq.server.config.UserList;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the passwords of users. Any thread.
 *
 * <p>Hashing is slow by design, so it runs on threads of its own, and serves users round-robin: a
 * flood of wrong passwords for one user delays another user's login by a single hash. The last
 * right password of a user is remembered as a salted digest, so that a fleet with one login pays
 * once.
 */
public final class PasswordUsers implements Users {
  private static final int MAX_WAITING_PER_USER = 1_000;
  private static final long IDLE_SECONDS = 10;

  private final Executor hashing;
  private volatile UserList list;
  private volatile List<String> problems = List.of();
  private volatile Consumer<LoginReview> changed = review -> {};

  // Guarded by this. A user has a queue while a task for that user is waiting or running.
  private final Map<String, Queue<Attempt>> waiting = new HashMap<>();
  private final Map<User, ApiKeys.Digest> verified = new HashMap<>();
  private @Nullable String salt;

  private record Attempt(
      String password, String clientId, CompletableFuture<Optional<Principal>> result) {}

  /** Hashes on up to half of the processors; the threads end when they are idle. */
  public PasswordUsers(UserList list) {
    this(list, threads());
  }

  PasswordUsers(UserList list, Executor hashing) {
    this.list = list;
    this.hashing = hashing;
  }

  private static Executor threads() {
    int count = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    // style: the pool replaces its threads, and a login learns of a failure through its future
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            count,
            count,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            // style: the threads of that pool
            Thread.ofPlatform().daemon().name("blipmq-passwords-", 1).factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  public int count() {
    return list.users().size();
  }

  @Override
  public boolean has(String userName) {
    return list.users().containsKey(userName);
  }

  @Override
  public Optional<Principal> named(String principalName, String clientId) {
    if (principalName.startsWith(Principal.USER_PREFIX)) {
      return Optional.ofNullable(
              list.users().get(principalName.substring(Principal.USER_PREFIX.length())))
          .map(user -> user.principal(clientId));
    }
    if (principalName.startsWith(Principal.CERTIFICATE_PREFIX)) {
      String name = principalName.substring(Principal.CERTIFICATE_PREFIX.length());
      return list.certificates().map(rules -> rules.principal(name, clientId));
    }
    return list.anonymous()
        .filter(rules -> principalName.equals(Principal.ANYONE.name()))
        .map(rules -> new Principal(principalName, rules.resolve("", clientId)));
  }

  @Override
  public synchronized CompletableFuture<Optional<Principal>> check(
      String userName, String password, String clientId) {
    Attempt attempt = new Attempt(password, clientId, new CompletableFuture<>());
    if (answerWithoutHashing(userName, attempt)) {
      return attempt.result();
    }
    boolean idle = !waiting.containsKey(userName);
    Queue<Attempt> queue = waiting.computeIfAbsent(userName, ignored -> new ArrayDeque<>());
    queue.removeIf(earlier -> earlier.result().isDone());
    if (queue.size() >= MAX_WAITING_PER_USER) {
      return CompletableFuture.failedFuture(
          new BlipException.QueueFull("too many logins are pending for this user; try again"));
    }
    queue.add(attempt);
    if (idle) {
      hashing.execute(() -> checkNext(userName));
    }
    return attempt.result();
  }

  /** Tries to answer from the cache; returns whether the attempt is over. Requires the lock. */
  private boolean answerWithoutHashing(String userName, Attempt attempt) {
    User user = list.users().get(userName);
    if (user == null) {
      attempt.result().complete(Optional.empty());
    } else if (Objects.equals(digest(attempt), verified.get(user))) {
      attempt.result().complete(Optional.of(user.principal(attempt.clientId())));
    }
    return attempt.result().isDone();
  }

  private ApiKeys.Digest digest(Attempt attempt) {
    if (salt == null) {
      salt = UUID.randomUUID().toString();
    }
    return ApiKeys.Digest.of(salt + attempt.password());
  }

  /** Checks one of a user's attempts, and then requeues this task behind those of other users. */
  private void checkNext(String userName) {
    Attempt attempt = next(userName);
    if (attempt == null) {
      return;
    }
    try {
      User user = list.users().get(userName);
      boolean right = user != null && user.hash().matches(attempt.password());
      finish(userName, attempt, right ? user : null);
    } catch (RuntimeException | Error e) {
      attempt.result().completeExceptionally(e);
    }
    hashing.execute(() -> checkNext(userName));
  }

  private synchronized @Nullable Attempt next(String userName) {
    Queue<Attempt> queue = waiting.getOrDefault(userName, new ArrayDeque<>());
    for (Attempt attempt = queue.poll(); attempt != null; attempt = queue.poll()) {
      if (!answerWithoutHashing(userName, attempt)) {
        return attempt;
      }
    }
    waiting.remove(userName);
    return null;
  }

  /** Completes an attempt against the current user list, which a reload may have replaced. */
  private synchronized void finish(String userName, Attempt attempt, @Nullable User proven) {
    User now = list.users().get(userName);
    if (proven != null && now != null && now.hash().equals(proven.hash())) {
      verified.put(now, digest(attempt));
    }
    if (!answerWithoutHashing(userName, attempt)) {
      attempt.result().complete(Optional.empty());
    }
  }

  /** Reviews a login that may be as old as an earlier list. Keys are not in the list, and stay. */
  private Optional<Permissions> permissionsNow(UserList before, Principal held, String clientId) {
    if (held.isUser()) {
      String name = held.name().substring(Principal.USER_PREFIX.length());
      User was = before.users().get(name);
      User now = list.users().get(name);
      if (now == null || (was != null && !was.hash().equals(now.hash()))) {
        return Optional.empty();
      }
    }
    return Optional.of(named(held.name(), clientId).orElse(held).permissions());
  }

  /** Sets the listener that applies a reload to the open connections. */
  public void whenChanged(Consumer<LoginReview> listener) {
    changed = listener;
  }

  /**
   * Reads the password and ACL files again.
   *
   * @throws ConfigException if one of them is wrong; then nobody gains anything, and only the
   *     removed and changed passwords of a valid password file end
   */
  public void reload() throws ConfigException {
    UserList before = list;
    try {
      replace(before.sources().read());
    } catch (ConfigException e) {
      problems = e.problems();
      replace(before.withoutEndedPasswords());
      throw e;
    }
    problems = List.of();
    list.warnings().stream()
        .filter(text -> !before.warnings().contains(text))
        .forEach(text ->
            Logger.of(PasswordUsers.class).warn("event=config_warning reason=\"{}\"", text));
  }

  private void replace(UserList after) {
    UserList before = list;
    synchronized (this) {
      list = after;
      verified.keySet().removeIf(user -> !user.equals(after.users().get(user.name())));
    }
    changed.accept((held, clientId) -> permissionsNow(before, held, clientId));
  }

  /** Returns what was wrong with the files at the last reload; empty if it succeeded. */
  public List<String> problems() {
    return problems;
  }
}
