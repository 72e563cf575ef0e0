package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.FeedScheduler;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What goes to a client: what the connection before has left, retained messages, and what its
 * {@link SessionFeed}s have. When the client has as many unacknowledged messages as it takes, only
 * those at QoS 0 go on until it acknowledges one. On the connection's event loop.
 */
final class DeliveryFlow {
  private static final long RETRY_MILLIS = 1_000;

  private final Peer peer;
  private final Session session;
  private final PublishWriter writer;
  private final OutgoingPublishes outgoingPublishes;
  private final RetainedFlow retained;
  private final EngineFilters filters;
  private final Map<String, SessionFeed> groups = new HashMap<>(0);
  private final FeedScheduler scheduler;
  private @Nullable SessionFeed set;
  private boolean ended;

  DeliveryFlow(Peer peer, Session session) {
    this.peer = peer;
    this.session = session;
    this.writer = new PublishWriter(peer);
    this.outgoingPublishes = new OutgoingPublishes(peer, session, writer, this);
    this.filters = new EngineFilters(peer.access(), session.subscriptions);
    this.retained = new RetainedFlow(peer, session, this);
    this.scheduler = peer.connection().scheduler();
    scheduler.writeFirst(this::sendFirst);
  }

  OutgoingPublishes acknowledgements() {
    return outgoingPublishes;
  }

  RetainedFlow retained() {
    return retained;
  }

  // ---- subscriptions

  /** Goes on with what the session has. */
  void attach() {
    List<GrantedSubscription> all = List.copyOf(session.subscriptions.all());
    all.forEach(peer.hub().systemTopics()::listen);
    if (all.isEmpty()) {
      return;
    }
    all.stream().filter(one -> !one.shared()).forEach(one -> filters.count(one.filter(), 1));
    ConsumerState consumer = set().consumer();
    all.stream().filter(granted -> granted.options().qos() > 0).forEach(this::resume);
    resumeSuspended(all.stream().filter(one -> one.options().qos() == 0).toList());
    // After a crash, or with other permissions, the engine may have filters that nobody needs.
    removeUnneeded(consumer, peer.services().broker().filters(session.clientId));
    changed();
  }

  private void removeUnneeded(ConsumerState consumer, Collection<String> held) {
    for (String filter : held) {
      if (!filters.needs(filter)) {
        peer.services().broker().removeFilter(consumer, filter);
      }
    }
  }

  private void resume(GrantedSubscription granted) {
    if (!granted.shared()) {
      follow(granted.filter());
    } else if (!groups.containsKey(granted.filter())
        && peer.access().subscribes(granted.pattern())) {
      add(granted);
    }
  }

  private void follow(String filter) {
    ConsumerState consumer = set().consumer();
    List<String> parts = filters.of(filter);
    try {
      parts.forEach(part -> peer.services().broker().addFilter(consumer, part));
    } catch (BlipException e) {
      removeUnneeded(consumer, parts);
      throw e;
    }
  }

  /**
   * Gives the engine the QoS 0 subscriptions again. If it has no room for them, the client is let
   * in all the same: the backlog that it has come for may be what fills the broker.
   */
  private void resumeSuspended(List<GrantedSubscription> suspended) {
    try {
      for (GrantedSubscription was : suspended) {
        GrantedSubscription granted = session.subscriptions.get(was.filter());
        if (granted != null) {
          resume(granted);
        }
      }
    } catch (BlipException e) {
      peer.client()
          .dropped(
              Cause.of(e.code()),
              "its QoS 0 subscriptions are not receiving messages yet: " + e.getMessage());
      Runnable again =
          () -> {
            if (!ended) {
              resumeSuspended(suspended);
            }
          };
      var ignored = peer.executor().schedule(again, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private SessionFeed set() {
    SessionFeed feed = set;
    if (feed == null) {
      SessionFeed made = new SessionFeed(this, scheduler, null);
      Optional<String> name = session.lasting ? Optional.of(session.clientId) : Optional.empty();
      made.start(Consumers.ofSet(peer.services().broker(), name, made::ready));
      feed = made;
      set = made;
    }
    return feed;
  }

  /** One more filter of the session's own, or one more group that it is a member of. */
  void add(GrantedSubscription granted) {
    var broker = peer.services().broker();
    if (!granted.shared()) {
      follow(granted.filter());
      filters.count(granted.filter(), 1);
      return;
    }
    SessionFeed feed = new SessionFeed(this, scheduler, granted);
    boolean joined = peer.hub().shares().join(session, granted);
    try {
      var consumer = Consumers.ofGroup(broker, granted.pattern(), granted.group(), feed::ready);
      if (peer.hub().config().paceShared()
          && peer.terms().receiveMaximum() == PacketDescriptor.MAX_FIELD) {
        // The client sets no limit of its own, and must not hoard what other members could do.
        consumer.pace();
      }
      feed.start(consumer);
    } catch (BlipException e) {
      if (joined) {
        peer.hub().shares().leave(session, granted);
      }
      throw e;
    }
    groups.put(granted.filter(), feed);
  }

  /** A subscription is new, or has other options than before. */
  void changed(GrantedSubscription granted, @Nullable GrantedSubscription before) {
    SessionFeed feed = granted.shared() ? groups.get(granted.filter()) : null;
    if (feed != null) {
      feed.changed(granted);
      return;
    }
    changed();
    if (before != null && before.options().qos() > 0 && granted.options().qos() == 0) {
      keepUnacknowledged();
    }
  }

  /**
   * What is in flight is still completed where the engine will not keep it for an absent client.
   */
  private void keepUnacknowledged() {
    outgoingPublishes.keepOwn(one ->
        one.feed != null
            && one.feed == set
            && session.subscriptions.matching(one.route.topic()).stream()
                .allMatch(granted -> granted.options().qos() == 0));
  }

  private void changed() {
    SessionFeed feed = set;
    if (feed != null) {
      feed.changed(null);
      boolean acknowledged = session.subscriptions.anyAcknowledged();
      feed.consumer().qos(acknowledged ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE);
    }
  }

  /** A subscription is gone; what has been sent of it is still acknowledged [MQTT-3.10.4-3]. */
  void remove(GrantedSubscription granted) {
    retained.remove(granted.filter());
    if (granted.shared()) {
      SessionFeed feed = groups.remove(granted.filter());
      if (feed != null) {
        outgoingPublishes.keepOwn(one -> one.feed == feed);
        scheduler.remove(feed);
      }
      return;
    }
    SessionFeed feed = set;
    if (feed != null) {
      filters.count(granted.filter(), -1);
      removeUnneeded(feed.consumer(), filters.of(granted.filter()));
      changed();
      keepUnacknowledged();
    }
  }

  /** The consumer of the session's own filters; null if it never had any. */
  @Nullable ConsumerState own() {
    return set == null ? null : set.consumer();
  }

  /** How messages of a topic go out. */
  Route route(String topic, @Nullable GrantedSubscription shared) {
    return session.route(
        topic, shared, peer.access().reads(topic), peer.five() || peer.terms().bridge());
  }

  // ---- delivering

  /** The client takes more again. */
  void unblock() {
    scheduler.unblock();
  }

  void deliver() {
    if (!ended && !peer.services().goingDown().get()) {
      scheduler.deliver();
      writer.count();
    }
  }

  /** Sends one of those that go before anything new; false if there is none for now. */
  private boolean sendFirst() {
    if (!outgoingPublishes.hasResends()) {
      return retained.sendNext();
    }
    boolean sent = outgoingPublishes.resend();
    if (!outgoingPublishes.hasResends()) {
      unblock();
    }
    return sent;
  }

  /** Sends a retained message, or leaves it out; false if the client takes no more for now. */
  boolean writeRetained(GrantedSubscription granted, String topic, Message message) {
    int[] identifiers = granted.identifier() == 0 ? new int[0] : new int[] {granted.identifier()};
    int qos = Math.min(MessageMapping.qos(message), granted.options().qos());
    Route route = Route.of(topic, qos, true, identifiers);
    // [MQTT-3.8.3-3]
    boolean local = granted.options().noLocal() && isLocal(message);
    boolean expired = MessageMapping.expired(message, peer.services().broker().clock());
    if (local || expired || !peer.access().takes(topic) || !writer.fits(route, qos, message)) {
      return true;
    }
    if (qos == 0) {
      writer.write(route, 0, 0, message);
    } else if (outgoingPublishes.isFull()) {
      return false;
    } else {
      outgoingPublishes.send(qos, new Delivery(route, null, null, 0, message));
    }
    return true;
  }

  /** Whether this client has published it. Older journals have the client identifier itself. */
  private boolean isLocal(Message message) {
    String publisher = MessageMapping.noLocal(message);
    return publisher != null
        && (publisher.equals(session.pseudonym) || publisher.equals(session.clientId));
  }

  /** A message from the engine, under its lock; false if the client does not take it now. */
  boolean write(SessionFeed feed, Cursor cursor, long offset, boolean settled, Message message) {
    if (session.window.hasUnbound()) {
      InFlight again = session.window.rebind(InFlight.Place.of(cursor, offset));
      if (again != null) {
        outgoingPublishes.rebound(again, feed, cursor.id(), message);
        if (again.settled && !settled) {
          feed.settle(cursor, offset);
        }
        return true;
      }
    }
    if (outgoingPublishes.hasResends()) {
      // [MQTT-4.6.0-5]: what is behind them waits for them.
      return false;
    }
    if (feed == set && retained.goesFirst(cursor, offset)) {
      return false;
    }
    boolean taken = writeNew(feed, cursor, offset, settled, message);
    if (taken && feed == set) {
      retained.written(cursor, offset);
    }
    return taken;
  }

  private boolean writeNew(
      SessionFeed feed, Cursor cursor, long offset, boolean settled, Message message) {
    Route route = feed.route(cursor);
    int qos = settled ? 0 : Math.min(MessageMapping.qos(message), route.qos());
    boolean sends =
        (route.permitted() || peer.access().takes(route.topic()))
            && !(route.noLocal() && isLocal(message))
            && writer.fits(route, qos, message);
    if (sends && qos > 0) {
      if (outgoingPublishes.isFull()) {
        return false;
      }
      InFlight.Place place = InFlight.Place.of(cursor, offset);
      outgoingPublishes.send(qos, new Delivery(route, feed, place, cursor.id(), message));
      return true;
    }
    if (sends) {
      writer.write(route, 0, 0, message);
    }
    if (!settled) {
      feed.settle(cursor, offset);
    }
    return true;
  }

  /**
   * A message on its way.
   *
   * @param feed null for a retained one, likewise the place
   */
  record Delivery(
      Route route,
      @Nullable SessionFeed feed,
      InFlight.@Nullable Place place,
      int cursor,
      Message message) {}

  // ---- the connection

  /** The connection is gone: what it has not acknowledged goes back. */
  void closed() {
    ended = true;
    outgoingPublishes.closed();
    retained.closed();
    session.subscriptions.all().forEach(peer.hub().systemTopics()::forget);
    SessionFeed own = set;
    if (own != null) {
      scheduler.remove(own);
    }
    groups.values().forEach(scheduler::remove);
    groups.clear();
  }
}
