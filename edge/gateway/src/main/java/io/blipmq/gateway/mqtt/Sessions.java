package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.explain.Amounts;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.subscription.ConsumerState.RecordedListener;
import io.blipmq.core.timer.Timeout;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.auth.Authenticator;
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
 * Who has which session: one connection at a time. A connection that comes for a session that
 * another one has waits until that one has let go [MQTT-3.1.4-3]. Any thread; connections are
 * called under the lock and must not do more than post.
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

  /** Sessions that have ended, but not in the journal yet, by client identifier. */
  private final Map<String, CompletableFuture<?>> ending = new ConcurrentHashMap<>();

  /** How many there are that can outlive their connection. */
  private int lasting;

  private static final class Slot {
    /** Whose the session is, from the first connection that comes for it on. */
    String belongsTo = "";

    @Nullable MqttConnection owner;

    /** Each gets the session in its turn, so that what it has sent ahead is handled. */
    final ArrayDeque<MqttConnection> waiting = new ArrayDeque<>(0);

    @Nullable Session session;
  }

  Sessions(
      GatewayServices services,
      MqttConfig config,
      SessionStore store,
      SharedGroups groups,
      Wills wills) {
    this.pseudonyms = new Pseudonyms(services.broker().table("mqtt/pseudonyms"));
    this.authenticator = services.authenticator();
    this.broker = services.broker();
    this.stats = services.stats();
    this.config = config;
    this.store = store;
    this.groups = groups;
    this.wills = wills;
  }

  /** Takes over what the tables have: clients that were there are gone since now. */
  synchronized void recover() {
    long now = nowMillis();
    List<SessionStore.Found> all = store.load();
    for (SessionStore.Found found : all) {
      Session session = found.session();
      Slot slot = new Slot();
      slot.session = session;
      boolean known = authenticator.named(session.owner, session.clientId).isPresent();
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
      expireLater(slot, session, broker.clock().ageMillis(since));
    }
    // Only now is it known which groups have other members.
    all.forEach(found -> suspend(found.session()));
  }

  /**
   * How many sessions there are.
   *
   * @param all those without a connection included
   * @param subscriptions of all of them
   */
  record Counts(int all, int disconnected, long subscriptions) {}

  /** A session that is subscribing may be counted as it was a moment ago. */
  synchronized Counts count() {
    int disconnected = 0;
    long subscriptions = 0;
    for (Slot slot : slots.values()) {
      disconnected += slot.owner == null ? 1 : 0;
      subscriptions += slot.session == null ? 0 : slot.session.subscriptions.size();
    }
    return new Counts(slots.size(), disconnected, subscriptions);
  }

  /** For how long a session may outlive its connection, if it is asked to for so long. */
  long atMost(long expirySeconds) {
    Duration most = config.maxSessionExpiry();
    return most.isZero()
        ? expirySeconds
        : Math.min(expirySeconds, Math.max(1, Math.ceilDiv(most.toMillis(), 1_000)));
  }

  private void kept(int more) {
    lasting += more;
    stats.countSessions(more);
  }

  /** Does something with a session that can outlive its connection; it does not end meanwhile. */
  synchronized void whileKept(String clientId, Runnable what) {
    Slot slot = slots.get(clientId);
    Session session = slot == null ? null : slot.session;
    if (session != null && session.lasting && !broker.filters(clientId).isEmpty()) {
      what.run();
    }
  }

  /**
   * A connection comes for a session; it is told when it has it.
   *
   * @throws BlipException.NotPermitted if the session belongs to somebody else
   */
  synchronized void seek(MqttConnection newcomer, String clientId, Access access) {
    Slot slot = slots.computeIfAbsent(clientId, key -> new Slot());
    if (slot.belongsTo.isEmpty()) {
      slot.belongsTo = access.principal().owner();
    }
    access.takeOver(slot.belongsTo, "the session of this client identifier");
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
   * The one that has the session has made it its own, or a new one in its place.
   *
   * @throws BlipException.QueueFull if it is new and there are too many that can outlive their
   *     connection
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
    if (session.lasting && lasting >= config.maxSessions()) {
      stats.countSessionRefused();
      throw new BlipException.QueueFull(
          "this server keeps at most "
              + config.maxSessions()
              + " sessions; connect with a session that ends with the connection, or raise"
              + " mqtt.max_sessions");
    }
    if (session.lasting) {
      kept(1);
    }
    slot.session = session;
  }

  /** A connection is gone, whether it had the session already or not. */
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
        // Whoever waits for the session must not wait for ever.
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

  /** Never returns 0, which stands for a connected client in the store. */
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
   * Lets nothing wait for the QoS 0 subscriptions of a session without a connection: the engine
   * does not have them until {@link DeliveryFlow#attach}.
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
        try (var consumer = Consumers.ofSet(broker, Optional.of(session.clientId), () -> {})) {
          filters.forEach(filter -> broker.removeFilter(consumer, filter));
        }
      }
    } catch (BlipException.ShuttingDown e) {
      // The next start does it.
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

  /** Ends a session, with all that waits in it [MQTT-3.1.2-23]. Only its owner, or the lock. */
  synchronized void end(Session session) {
    Slot slot = slots.get(session.clientId);
    if (slot != null && slot.session == session) {
      slot.session = null;
    }
    if (session.lasting) {
      kept(-1);
      broker.deleteGroup("", session.clientId);
      removeStored(session);
    }
    session.subscriptions.all().stream()
        .filter(GrantedSubscription::shared)
        .forEach(shared -> groups.leave(session, shared));
    wills.sessionEnded(session.clientId);
  }

  /**
   * Ends a session that can outlive its connection, for those who look after the broker. Whoever
   * has it learns so, and lets go of it.
   *
   * @param ended told when no restart can bring it back, or that the journal refused
   * @return false if there is none
   */
  synchronized boolean drop(String clientId, RecordedListener ended) {
    Slot slot = slots.get(clientId);
    Session session = slot == null ? null : slot.session;
    if (slot == null || session == null || !session.lasting) {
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

  /** A connection that had not opened the session yet leaves without ending it. */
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
        new MessageLog.AppendListener() {
          @Override
          public void appended(Durability durability) {
            ending.remove(session.clientId, removed);
            removed.complete(Optional.empty());
          }

          @Override
          public void failed(BlipException reason) {
            // On a full disk, ending a session may be what makes room: no client is refused for it.
            ending.remove(session.clientId, removed);
            removed.complete(Optional.of(reason));
          }
        });
  }

  /**
   * Runs something when no restart can bring back the client's last session: at once if there is
   * none that has just ended, else by the executor.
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
