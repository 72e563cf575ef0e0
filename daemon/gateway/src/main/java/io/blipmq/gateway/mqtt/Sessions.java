package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.access.Completion;
import io.blipmq.core.access.ProtocolState;
import io.blipmq.core.explain.Amounts;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.IncidentCheck;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.BrokerSecret;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.MqttConfig;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Assigns each session to one connection at a time. A new connection for a session that is in use
 * waits until the current one has released it [MQTT-3.1.4-3]. Any thread. Connections are called
 * under the lock, so they must only post a task.
 */
final class Sessions {
  private static final Logger LOG = Logger.of(Sessions.class);

  private final Broker broker;
  private final Authenticator authenticator;
  private final Pseudonyms pseudonyms;
  private final SessionStore store;
  private final SharedGroups groups;
  private final Wills wills;
  private final MqttConfig config;
  private final GatewayStats stats;
  private final Map<String, Slot> slots = new HashMap<>();

  /** The sessions whose removal is not in the journal yet, by client identifier. */
  private final Map<String, CompletableFuture<?>> ending = new ConcurrentHashMap<>();

  /** The number of persistent sessions. */
  private int persistent;

  /** Whether the log has said that sessions are short, and they have not been plentiful since. */
  private boolean warned;

  private static final class Slot {
    /** The session's owner, which the first connection sets. */
    String belongsTo = "";

    @Nullable MqttConnection owner;

    /** The connections that get the session one after another, so no pipelined packet is lost. */
    final ArrayDeque<MqttConnection> waiting = new ArrayDeque<>(0);

    @Nullable Session session;
  }

  Sessions(
      GatewayServices services,
      MqttConfig config,
      SessionStore store,
      SharedGroups groups,
      Wills wills) {
    this.pseudonyms = new Pseudonyms(BrokerSecret.of(services.broker()));
    this.authenticator = services.authenticator();
    this.broker = services.broker();
    this.stats = services.stats();
    this.config = config;
    this.store = store;
    this.groups = groups;
    this.wills = wills;
    stats.limitSessions(config.maxSessions());
  }

  /** Loads the stored sessions. Clients that were connected count as offline from now on. */
  synchronized void recover() {
    long now = nowMillis();
    List<SessionStore.Found> all = store.load();
    for (SessionStore.Found found : all) {
      Session session = found.session();
      Slot slot = new Slot();
      slot.session = session;
      boolean known =
          session.owner.startsWith(Principal.JWT_PREFIX)
              || authenticator.named(session.owner, session.clientId).isPresent();
      slot.belongsTo = known ? session.owner : "";
      slots.put(session.clientId, slot);
      kept(1);
      session.expirySeconds = atMost(session.expirySeconds);
      session.subscriptions.all().stream()
          .filter(GrantedSubscription::shared)
          .forEach(shared -> groups.recover(session, shared));
      session.keepsQos0Backlog = session.keepsQos0Backlog && hasQos0Backlog(session);
      long since = found.sinceMillis() == 0 ? now : found.sinceMillis();
      store.put(session, since);
      expireAfterDowntime(slot, session, since);
    }
    // This comes last, because only now is it known which groups have other members.
    for (SessionStore.Found found : all) {
      found.session().hasGap = readsMirror(found.session());
      if (found.session().hasGap && !awaitsLocalMessages(found.session())) {
        endAfterMirrorStart(found.session());
      } else {
        suspend(found.session());
      }
    }
  }

  private boolean readsMirror(Session session) {
    return session.subscriptions.all().stream()
        .anyMatch(granted -> broker.protocolState().readsMirror(granted.pattern()));
  }

  /** No other broker has these messages, so ending the session would lose them for good. */
  private boolean awaitsLocalMessages(Session session) {
    ProtocolState state = broker.protocolState();
    return state.hasLocalLag("", session.clientId)
        || session.subscriptions.all().stream()
            .anyMatch(one -> one.shared() && state.hasLocalLag(one.pattern(), one.group()));
  }

  /** A mirror starts at the latest message, and only a lost session tells a client of that gap. */
  private void endAfterMirrorStart(Session session) {
    if (session.expiry != null) {
      broker.cancel(session.expiry);
    }
    String detail = "its session has ended, because it reads a mirror that has restarted";
    stats.incidents().dropped(Cause.CLOSED, session.clientId, detail);
    end(session);
    slots.remove(session.clientId);
  }

  /**
   * The numbers of sessions and subscriptions.
   *
   * @param all the sessions, connected or not
   * @param subscriptions the subscriptions of all sessions
   */
  record Counts(int all, int disconnected, long subscriptions) {}

  /** Counts the sessions. The count may be slightly stale for one that is subscribing. */
  synchronized Counts count() {
    int disconnected = 0;
    long subscriptions = 0;
    for (Slot slot : slots.values()) {
      disconnected += slot.owner == null ? 1 : 0;
      subscriptions += slot.session == null ? 0 : slot.session.subscriptions.size();
    }
    return new Counts(slots.size(), disconnected, subscriptions);
  }

  /** Caps a requested expiry interval at the configured maximum. */
  long atMost(long expirySeconds) {
    Duration most = config.maxSessionExpiry();
    return most.isZero()
        ? expirySeconds
        : Math.min(expirySeconds, Math.max(1, Math.ceilDiv(most.toMillis(), 1_000)));
  }

  private void kept(int more) {
    persistent += more;
    stats.countSessions(more);
    if (!warned && stats.areSessionsShort()) {
      warned = true;
      LOG.warn(
          "event=mqtt_sessions_short sessions={} limit={} remedy=\"{}\"",
          persistent,
          config.maxSessions(),
          IncidentCheck.SESSIONS_REMEDY);
    } else if (persistent < config.maxSessions() * 0.8) {
      warned = false;
    }
  }

  /** Runs an action if the persistent session exists, and keeps it from ending meanwhile. */
  synchronized void whileKept(String clientId, Runnable what) {
    Slot slot = slots.get(clientId);
    Session session = slot == null ? null : slot.session;
    if (session != null && session.persistent && !broker.filters(clientId).isEmpty()) {
      what.run();
    }
  }

  /**
   * Requests a session for a connection, which is called back when it has it.
   *
   * @throws BlipException.NotPermitted if the session belongs to another key
   */
  synchronized void seek(MqttConnection newcomer, String clientId, Access access) {
    Slot slot = slots.computeIfAbsent(clientId, key -> new Slot());
    // A device that moves between a password and a certificate takes its session along.
    if (slot.belongsTo.isEmpty() || access.principal().isSameUser(slot.belongsTo)) {
      slot.belongsTo = access.principal().owner();
    }
    access.takeOverSession(slot.belongsTo);
    MqttConnection owner = slot.owner;
    if (owner == null) {
      handOver(slot, newcomer);
      return;
    }
    slot.waiting.addLast(newcomer);
    if (slot.waiting.size() == 1) {
      owner.takenOver();
    }
  }

  private void handOver(Slot slot, MqttConnection newcomer) {
    slot.owner = newcomer;
    Session session = slot.session;
    if (session != null && session.expiry != null) {
      broker.cancel(session.expiry);
      session.expiry = null;
    }
    newcomer.granted(session);
    if (!slot.waiting.isEmpty()) {
      newcomer.takenOver();
    }
  }

  /**
   * Registers the session that its connection has resumed or created.
   *
   * @throws BlipException.QueueFull if it is new and there are too many persistent sessions
   */
  synchronized void hold(MqttConnection owner, Session session) {
    Slot slot = slots.get(session.clientId);
    if (slot == null || slot.owner != owner) {
      return;
    }
    session.owner = slot.belongsTo;
    session.pseudonym = pseudonyms.of(session.clientId);
    session.keepsQos0Backlog = false;
    if (slot.session == session) {
      return;
    }
    if (session.persistent && persistent >= config.maxSessions()) {
      stats.countSessionRefused();
      throw new BlipException.QueueFull(
          "this server keeps at most "
              + Plural.plain(config.maxSessions(), "session")
              + "; connect with a session that ends with the connection, set"
              + " mqtt.max_session_expiry_ms, or raise mqtt.max_sessions");
    }
    if (session.persistent) {
      kept(1);
    }
    slot.session = session;
  }

  /** Removes a connection that has ended, whether it held the session or was waiting for it. */
  synchronized void leave(MqttConnection gone, String clientId) {
    Slot slot = slots.get(clientId);
    if (slot == null) {
      return;
    }
    slot.waiting.remove(gone);
    if (slot.owner != gone) {
      return;
    }
    slot.owner = null;
    Session session = slot.session;
    if (session != null) {
      try {
        letGo(session);
      } catch (BlipException e) {
        // Continues, so that a connection waiting for the session still gets it.
        LOG.warn("event=session_not_noted client=\"{}\" reason=\"{}\"", clientId, e.getMessage());
      }
    }
    MqttConnection next = slot.waiting.pollFirst();
    if (next != null) {
      handOver(slot, next);
    } else if (slot.session == null) {
      slots.remove(clientId);
    } else {
      expireLater(slot, slot.session, 0);
      suspend(slot.session);
    }
  }

  /** Returns the time, but never 0, which the store uses for a connected client. */
  private long nowMillis() {
    return Math.max(1, broker.clock().millis());
  }

  private void letGo(Session session) {
    if (session.expirySeconds == 0) {
      end(session);
    } else {
      store.put(session, nowMillis());
    }
  }

  /**
   * Removes an offline session's QoS 0 subscriptions from the engine, so that no messages queue for
   * them. {@link DeliveryFlow#attach} restores them.
   */
  private void suspend(Session session) {
    if (config.queueQos0() || session.keepsQos0Backlog) {
      return;
    }
    List<String> filters = qos0Filters(session);
    try {
      for (GrantedSubscription granted : session.subscriptions.all()) {
        if (granted.options().qos() == 0 && granted.shared()) {
          groups.leave(session, granted);
        }
      }
      if (!filters.isEmpty()) {
        broker.protocolState().removeFilters(session.clientId, filters);
      }
    } catch (BlipException.ShuttingDown e) {
      // The session will be suspended after the next restart.
    } catch (BlipException e) {
      LOG.warn(
          "event=session_not_suspended client=\"{}\" reason=\"{}\"",
          session.clientId,
          e.getMessage());
    }
  }

  private List<String> qos0Filters(Session session) {
    return broker.filters(session.clientId).stream()
        .filter(filter -> !EngineFilters.isAcknowledged(session.subscriptions, filter))
        .toList();
  }

  private boolean hasQos0Backlog(Session session) {
    return (!qos0Filters(session).isEmpty() && broker.lag("", session.clientId) > 0)
        || session.subscriptions.all().stream()
            .filter(granted -> granted.shared() && granted.options().qos() == 0)
            .anyMatch(granted -> broker.lag(granted.pattern(), granted.group()) > 0);
  }

  private void expireLater(Slot slot, Session session, long goneMillis) {
    if (session.expirySeconds == Session.FOREVER) {
      return;
    }
    Timeout expiry =
        new Timeout() {
          @Override
          protected void fire() {
            expired(slot, session);
          }
        };
    session.expiry = expiry;
    long left = Math.max(0, session.expirySeconds * 1_000 - goneMillis);
    broker.schedule(expiry, Duration.ofMillis(left));
  }

  /** The clock may be wrong after a long downtime, so this waits until sweeps resume. */
  private void expireAfterDowntime(Slot slot, Session session, long sinceMillis) {
    Duration pause = broker.clock().sweepPauseLeft();
    if (pause.isZero() || session.expirySeconds == Session.FOREVER) {
      expireLater(slot, session, broker.clock().ageMillis(sinceMillis));
      return;
    }
    session.expiry =
        new Timeout() {
          @Override
          protected void fire() {
            synchronized (Sessions.this) {
              if (slot.owner == null && equals(session.expiry)) {
                expireLater(slot, session, broker.clock().ageMillis(sinceMillis));
              }
            }
          }
        };
    broker.schedule(session.expiry, pause);
  }

  private synchronized void expired(Slot slot, Session session) {
    if (slot.owner == null && slot.session == session) {
      long waiting = broker.lag("", session.clientId);
      if (waiting > 0) {
        String detail = "its session expired with " + Amounts.count(waiting, "waiting message");
        stats.incidents().dropped(Cause.CLOSED, session.clientId, detail);
      }
      end(session);
      slots.remove(session.clientId, slot);
    }
  }

  /**
   * Ends a session and drops its backlog [MQTT-3.1.2-23]. Only its connection may call this while
   * it has one.
   */
  synchronized void end(Session session) {
    Slot slot = slots.get(session.clientId);
    if (slot != null && slot.session == session) {
      slot.session = null;
    }
    if (session.persistent) {
      kept(-1);
      broker.protocolState().deleteQueue("", session.clientId);
      removeStored(session);
    }
    session.subscriptions.all().stream()
        .filter(GrantedSubscription::shared)
        .forEach(shared -> groups.leave(session, shared));
    wills.sessionEnded(session.clientId);
  }

  /**
   * Ends a persistent session for an operator, and disconnects its client.
   *
   * @param ended called once the journal has stored or refused the removal
   * @return false if there is no such session
   */
  synchronized boolean drop(String clientId, RecordedListener ended) {
    Slot slot = slots.get(clientId);
    Session session = slot == null ? null : slot.session;
    if (slot == null || session == null || !session.persistent) {
      return false;
    }
    if (slot.owner != null) {
      slot.owner.dropped(() -> afterDrop(session, ended));
      return true;
    }
    if (session.expiry != null) {
      broker.cancel(session.expiry);
    }
    end(session);
    slots.remove(clientId);
    afterDrop(session, ended);
    return true;
  }

  /** Completes a drop. Tries again if the connection left before it had opened the session. */
  private synchronized void afterDrop(Session session, RecordedListener ended) {
    if (session.removal != null) {
      var ignored =
          session.removal.thenAccept(
              error -> error.ifPresentOrElse(ended::failed, ended::recorded));
    } else if (!drop(session.clientId, ended)) {
      ended.recorded();
    }
  }

  private void removeStored(Session session) {
    CompletableFuture<Optional<BlipException>> removed = new CompletableFuture<>();
    session.removal = removed;
    ending.put(session.clientId, removed);
    store.remove(
        session,
        Completion.of(failure -> {
          // No client is refused for a failure: on a full disk, ending a session may free space.
          ending.remove(session.clientId, removed);
          removed.complete(Optional.ofNullable(failure));
        }));
  }

  /**
   * Runs an action once the journal has the end of the client's previous session: immediately if no
   * removal is pending, and otherwise on the executor.
   */
  void afterEnd(String clientId, Executor executor, Runnable next) {
    CompletableFuture<?> removed = ending.get(clientId);
    if (removed == null) {
      next.run();
    } else {
      var ignored = removed.thenRun(() -> executor.execute(next));
    }
  }
}
