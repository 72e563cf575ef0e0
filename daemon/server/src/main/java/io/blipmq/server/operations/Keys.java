package io.blipmq.server.operations;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.StateBudget;
import io.blipmq.core.topic.table.Table;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.BannedLogins;
import io.blipmq.gateway.connection.auth.GroupPattern;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Secret;
import io.blipmq.gateway.connection.auth.TokenSecret;
import io.blipmq.gateway.connection.auth.Users;
import io.blipmq.server.config.ApiKeys;
import io.blipmq.wire.JsonWriter;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates API keys: those of the configuration, and those added at run time, which are stored
 * in an engine table and thus in the journal. Any thread; lookups take no lock.
 *
 * <p>Keys can be added only if the broker already requires a login, and the last key cannot be
 * revoked if the configuration has none. So no run-time change can lock everyone out or let
 * everyone in.
 *
 * <p>An added key has 256 random bits and cannot be guessed, so the table stores an unsalted
 * digest.
 */
public final class Keys implements Authenticator {
  private static final Logger LOG = Logger.of(Keys.class);
  private static final String PREFIX = "blipmq_";
  private static final int RANDOM_BYTES = 32;

  /** The memory of an added key in bytes, without its patterns and its entry in the table. */
  private static final long KEY_BYTES = 320;

  private final ApiKeys configured;
  private final Users users;
  private final JwtLogins jwts;
  private final BannedLogins bans = new BannedLogins(InstantSource.system());
  private final SecureRandom random = new SecureRandom();
  private final Map<ApiKeys.Digest, Principal> added = new ConcurrentHashMap<>();
  private final Map<String, ApiKeys.Digest> digests = new ConcurrentHashMap<>();
  private final List<Consumer<Principal>> revocations = new CopyOnWriteArrayList<>();
  private volatile @Nullable Table table;
  private volatile @Nullable StateBudget budget;
  private volatile boolean addedOnLeader;

  public Keys(ApiKeys configured, Users users) {
    this(configured, users, JwtLogins.NONE);
  }

  public Keys(ApiKeys configured, Users users, JwtLogins jwts) {
    this.jwts = jwts;
    this.configured = configured;
    this.users = users;
  }

  /** Loads the added keys from the broker. Call it before clients can connect. */
  public void open(Broker broker) {
    budget = broker.budget().state();
    Table kept = broker.table(BrokerTables.API_KEYS);
    kept.entries()
        .forEach((name, value) -> {
          if (configured.named(name).isPresent()) {
            LOG.warn(
                "event=api_key_ignored name={} the configuration has a key with the same name",
                name);
            return;
          }
          KeyDraft draft = KeyDraft.of(name, value);
          admit(ApiKeys.Digest.parse(draft.digest), new Principal(name, draft.permissions()));
        });
    if (!added.isEmpty()) {
      budget().recovered();
    }
    table = kept;
  }

  /** Tells an instance that has no broker whether the leader's broker has added keys. */
  void addedOnLeader(boolean any) {
    addedOnLeader = any;
  }

  private void admit(ApiKeys.Digest digest, Principal principal) {
    budget().take(bytes(principal));
    added.put(digest, principal);
    digests.put(principal.name(), digest);
  }

  private void forget(ApiKeys.Digest digest, Principal principal) {
    digests.remove(principal.name(), digest);
    if (added.remove(digest) != null) {
      budget().take(-bytes(principal));
    }
  }

  private static long bytes(Principal key) {
    return KEY_BYTES
        + Stream.of(
                key.permissions().publish().stream(),
                key.permissions().subscribe().stream(),
                key.permissions().groups().stream()
                    .filter(one -> key.permissions().limitsGroups())
                    .map(GroupPattern::text))
            .flatMap(texts -> texts)
            .mapToLong(MemoryBudget::textBytes)
            .sum();
  }

  // ---- authentication

  @Override
  public boolean required() {
    return configured.required() || !added.isEmpty() || addedOnLeader;
  }

  @Override
  public Optional<Principal> authenticate(String apiKey) {
    return required()
        ? configured
            .find(apiKey)
            .or(() -> Optional.ofNullable(added.get(ApiKeys.Digest.of(ApiKeys.stripped(apiKey)))))
        : Optional.of(anonymous());
  }

  @Override
  public Principal anonymous() {
    return users
        .named(Principal.ANYONE.name(), "")
        .orElseGet(() -> guarded(configured.anonymous()));
  }

  /** Takes the administration from anonymous clients once there is any login. */
  private Principal guarded(Principal found) {
    return found.equals(Principal.ANYONE) && required() ? found.with(Permissions.MESSAGES) : found;
  }

  @Override
  public Users users() {
    return users;
  }

  @Override
  public BannedLogins bans() {
    return bans;
  }

  @Override
  public JwtLogins jwts() {
    return jwts;
  }

  @Override
  public Optional<TokenSecret> tokenSecret() {
    return configured.tokenSecret();
  }

  @Override
  public Optional<String> keyDigest(String name) {
    return configured
        .digest(name)
        .or(() -> Optional.ofNullable(digests.get(name)))
        .map(ApiKeys.Digest::toString);
  }

  @Override
  public List<Secret> secrets(String name) {
    return Optional.ofNullable(digests.get(name))
        .map(one -> List.of(new Secret(one.toString(), false)))
        .orElseGet(() -> configured.secrets(name));
  }

  @Override
  public Optional<Principal> named(String name) {
    return users
        .named(name, "")
        .or(() -> configured.named(name).map(this::guarded))
        .or(() -> find(name));
  }

  private Optional<Principal> find(String name) {
    return Optional.ofNullable(digests.get(name)).map(added::get);
  }

  // ---- administration

  public int count() {
    return configured.count() + added.size();
  }

  /** Returns whether a login may manage the broker, and no other key can. */
  boolean isLastAdministrator(Principal login) {
    return login.permissions().mayManage()
        && Stream.concat(configured.all().stream(), added.values().stream())
            .filter(key -> key.permissions().mayManage())
            .allMatch(key -> key.name().equals(login.name()) || bans.find(key).isPresent());
  }

  /** Returns whether a name is only a key's place in {@code auth.allowed_api_keys}. */
  boolean isUnnamed(String name) {
    return configured.isUnnamed(name);
  }

  /** Returns whether a key belongs to the configuration, and so cannot be changed at run time. */
  boolean isConfigured(Principal key) {
    return configured.digest(key.name()).isPresent();
  }

  /** Returns the first keys after a name, sorted by name. */
  List<Principal> page(String after, int most) {
    Stream<String> names =
        added.isEmpty()
            ? Stream.empty()
            : table().entries().tailMap(after, false).keySet().stream();
    List<Principal> first = names.flatMap(name -> find(name).stream()).limit(most).toList();
    return Stream.concat(configured.all().stream(), first.stream())
        .filter(key -> key.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(Principal::name))
        .limit(most)
        .toList();
  }

  /** Registers a listener for revoked keys, which should close their connections. */
  public void whenRevoked(Consumer<Principal> listener) {
    revocations.add(listener);
  }

  /**
   * Adds a key, which is valid at once.
   *
   * @param stored notified when the key is durable; if the journal refuses it, the key is removed
   * @return the key, which is never shown again
   * @throws BlipException.Conflict if the broker requires no keys, or the name is taken
   * @throws BlipException.InvalidRequest if the name is invalid
   * @throws BlipException.QueueFull if the memory limit leaves no room for another key
   */
  synchronized String add(String name, Permissions permissions, MessageLog.AppendListener stored) {
    if (!required()) {
      throw new BlipException.Conflict(
          "this broker does not require API keys, so adding the first one would lock out"
              + " all other clients; set auth.allowed_api_keys in the configuration, restart"
              + " the broker, and use that key to add others");
    }
    ApiKeys.checkName(name);
    if (named(name).isPresent()) {
      throw new BlipException.Conflict(
          "an API key called " + name + " already exists; revoke it first");
    }
    byte[] bytes = new byte[RANDOM_BYTES];
    random.nextBytes(bytes);
    String key = PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    ApiKeys.Digest digest = ApiKeys.Digest.of(key);
    JsonWriter value = new JsonWriter().beginObject().name("digest").value(digest.toString());
    KeyDraft.writeStored(value, permissions);
    if (permissions.mayWatch() && !permissions.mayManage()) {
      value.name("watch").value(true);
    }
    Message entry = Message.of(value.endObject().toString());
    Principal principal = new Principal(name, permissions);
    budget().check(bytes(principal) + entry.memoryBytes(), "API key " + name);
    Runnable undo =
        () -> {
          forget(digest, principal);
          table().remove(name, Table.NOBODY);
        };
    table().put(name, entry, new Undoable(stored, () -> later(undo)));
    admit(digest, principal);
    return key;
  }

  /**
   * Revokes a key at once, and closes its connections.
   *
   * @param stored notified when the revocation is durable; if the journal refuses it, the key is
   *     valid again
   * @return false if no key was added with this name
   * @throws BlipException.Conflict if the key is in the configuration, is the last key of a broker
   *     whose configuration has none, or is the last one that can lift a ban
   */
  synchronized boolean revoke(String name, MessageLog.AppendListener stored) {
    if (configured.named(name).isPresent()) {
      throw new BlipException.Conflict(
          name
              + " is defined in the broker's configuration; remove it there and restart the"
              + " broker");
    }
    Message entry = table().get(name);
    if (entry == null) {
      return false;
    }
    if (!configured.required() && added.size() == 1) {
      throw new BlipException.Conflict(
          name
              + " is the last API key, and revoking it would open the broker to everyone; add"
              + " another key first, or set auth.allowed_api_keys");
    }
    ApiKeys.Digest digest = ApiKeys.Digest.parse(KeyDraft.of(name, entry).digest);
    Principal principal = Objects.requireNonNull(added.get(digest));
    // Any ban counts, because nobody can list the administrators whom a claim's ban covers.
    if (bans.anyHolds() && isLastAdministrator(principal)) {
      throw new BlipException.Conflict(
          name
              + " is the last API key that can lift a ban; add another key that may manage the"
              + " broker, or remove the bans first");
    }
    forget(digest, principal);
    Runnable undo =
        () -> {
          table().putBack(name, entry, Table.NOBODY);
          admit(digest, principal);
        };
    table().remove(name, new Undoable(stored, () -> later(undo)));
    revocations.forEach(each -> each.accept(principal));
    return true;
  }

  /** Runs an undo on another thread, because a table's listener must not call the table. */
  private void later(Runnable undo) {
    BackgroundWork.start(() -> {
      synchronized (this) {
        undo.run();
      }
    });
  }

  private StateBudget budget() {
    return Objects.requireNonNull(budget, "not open");
  }

  private Table table() {
    return Objects.requireNonNull(table, "not open");
  }

  /** Undoes a change that the journal has refused. */
  private record Undoable(MessageLog.AppendListener listener, Runnable undo)
      implements MessageLog.AppendListener {
    @Override
    public void appended(Durability durability) {
      listener.appended(durability);
    }

    @Override
    public void failed(BlipException reason) {
      undo.run();
      listener.failed(reason);
    }
  }
}
