package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.FeedScheduler;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to a client: first those left unacknowledged by the previous connection, then
 * retained messages, then those of its {@link SessionFeed}s. Once the client's receive maximum is
 * reached, only QoS 0 messages are sent until it acknowledges one. Used on the connection's event
 * loop.
 */
final class DeliveryFlow {
  private static final long RETRY_MILLIS = 1_000;

  private final Peer peer;
  private final Session session;
  private final PublishWriter writer;
  private final OutgoingPublishes outgoingPublishes;
  private final RetainedFlow retained;
  private final Map<String, SessionFeed> groups = new HashMap<>(0);
  private final FeedScheduler scheduler;
  private EngineFilters filters;
  private @Nullable SessionFeed set;
  private boolean ended;

  /**
   * A route with the options of all the session's own filters, if {@code alike}; null if unknown.
   */
  private @Nullable Route sample;

  private boolean alike;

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

  /** Resumes the session's existing subscriptions. */
  void attach() {
    session.subscriptions.all().forEach(peer.hub().systemTopics()::listen);
    resumeAll();
  }

  /** Extends the subscriptions to the topics that the client may now read. */
  void permissionsGrown() {
    filters = new EngineFilters(peer.access(), session.subscriptions);
    try {
      resumeAll();
    } catch (BlipException e) {
      peer.client()
          .dropped(
              Cause.of(e.code()),
              "its new permissions apply only once it connects again: " + e.getMessage());
    }
  }

  private void resumeAll() {
    List<GrantedSubscription> all = List.copyOf(session.subscriptions.all());
    if (all.isEmpty()) {
      return;
    }
    all.stream().filter(one -> !one.shared()).forEach(one -> filters.count(one.filter(), 1));
    ConsumerState consumer = set().consumer();
    all.stream().filter(granted -> granted.options().qos() > 0).forEach(this::resume);
    resumeSuspended(all.stream().filter(one -> one.options().qos() == 0).toList());
    // After a crash or a change of permissions, the engine may hold filters that are not needed.
    removeUnneeded(consumer, peer.services().broker().filters(session.clientId));
    changed();
  }

  private void removeUnneeded(ConsumerState consumer, Collection<String> held) {
    for (String filter : held) {
      if (!filters.needs(filter)) {
        peer.filters().remove(consumer, filter);
      }
    }
  }

  private void resume(GrantedSubscription granted) {
    if (!granted.shared()) {
      follow(granted.filter(), peer.filters()::restore);
    } else if (!groups.containsKey(granted.filter())
        && peer.access().subscribes(granted.pattern())
        && peer.access().usesGroup(granted.group())) {
      add(granted);
    }
  }

  private void follow(String filter, BiConsumer<ConsumerState, String> add) {
    ConsumerState consumer = set().consumer();
    List<String> parts = filters.of(filter);
    try {
      parts.forEach(part -> add.accept(consumer, part));
    } catch (BlipException e) {
      removeUnneeded(consumer, parts);
      throw e;
    }
  }

  /**
   * Restores the QoS 0 subscriptions in the engine. If memory is short, the client is admitted
   * anyway and this is retried, because its own backlog may be what fills the broker.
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
      Optional<String> name = session.persistent ? Optional.of(session.clientId) : Optional.empty();
      made.start(Consumers.ofSet(peer, name, made::ready));
      made.consumer().workerName(session.clientId);
      feed = made;
      set = made;
    }
    return feed;
  }

  /** Adds a filter to the session's own consumer, or joins a group. */
  void add(GrantedSubscription granted) {
    if (!granted.shared()) {
      follow(granted.filter(), peer.filters()::add);
      filters.count(granted.filter(), 1);
      return;
    }
    SessionFeed feed = new SessionFeed(this, scheduler, granted);
    boolean joined = peer.hub().shares().join(session, granted);
    try {
      var broker = peer.connection().checkedBroker();
      var consumer = Consumers.ofGroup(broker, granted.pattern(), granted.group(), feed::ready);
      if (peer.hub().config().paceShared()
          && peer.terms().receiveMaximum() == PacketDescriptor.MAX_FIELD) {
        // The client has set no receive maximum, so keep it from hoarding the group's work.
        consumer.pace(peer.hub().config().strictPacing());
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

  /** Applies a new subscription, or the new options of an existing one. */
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

  /** Keeps the in-flight messages that the engine will drop when the client goes offline. */
  private void keepUnacknowledged() {
    outgoingPublishes.keepOwn(one ->
        one.feed != null
            && one.feed == set
            && session.subscriptions.matching(one.route.topic()).stream()
                .allMatch(granted -> granted.options().qos() == 0));
  }

  private void changed() {
    sample = null;
    SessionFeed feed = set;
    if (feed != null) {
      feed.changed(null);
      boolean acknowledged = session.subscriptions.anyAcknowledged();
      feed.consumer().qos(acknowledged ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE);
    }
  }

  /** Removes a subscription. Messages already sent can still be acknowledged [MQTT-3.10.4-3]. */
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

  /** Returns the consumer of the session's own filters; null if it never had any. */
  @Nullable ConsumerState own() {
    return set == null ? null : set.consumer();
  }

  Route route(String topic, @Nullable GrantedSubscription shared) {
    return session.route(
        topic, shared, peer.access().reads(topic), peer.five() || peer.terms().bridge());
  }

  /**
   * Returns the route of a name in a wide pattern or a pattern topic, which has too many for a
   * cache of its own.
   *
   * @param many whether other sessions are likely to need the same route
   */
  Route wideRoute(String topic, boolean many) {
    Route known = sample;
    if (known == null) {
      sample = route(topic, null);
      alike = session.subscriptions.areAlike() && !session.subscriptions.matching(topic).isEmpty();
      return sample;
    }
    if (!alike) {
      return route(topic, null);
    }
    boolean mayRead = peer.access().reads(topic);
    // For a single session, a new route costs less than fetching an old one from memory.
    return many ? peer.hub().routes().like(known, topic, mayRead) : known.to(topic, mayRead);
  }

  // ---- delivering

  /** Resumes delivery once the client can accept more. */
  void unblock() {
    scheduler.unblock();
  }

  void deliver() {
    if (!ended && !scheduler.isDraining()) {
      scheduler.deliver();
      writer.count();
    }
  }

  /**
   * Sends one resent or retained message, which precede new ones; false if none can be sent now.
   */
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

  /** Sends or skips a retained message; false if the client accepts no more for now. */
  boolean writeRetained(GrantedSubscription granted, String topic, Message message) {
    int[] identifiers = granted.identifier() == 0 ? new int[0] : new int[] {granted.identifier()};
    int qos = Math.min(MessageMapping.qos(message), granted.options().qos());
    Route route = Route.of(topic, qos, true, identifiers);
    // [MQTT-3.8.3-3]
    boolean local = granted.options().noLocal() && isLocal(message);
    boolean expired = peer.services().broker().protocolState().hasExpired(message);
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

  /**
   * Returns whether this client published the message. Older journals hold the client identifier
   * instead of its pseudonym.
   */
  private boolean isLocal(Message message) {
    String publisher = MessageMapping.noLocal(message);
    return publisher != null
        && (publisher.equals(session.pseudonym) || publisher.equals(session.clientId));
  }

  /**
   * Handles a message from the engine, under the engine's lock; false if the client cannot accept
   * it now.
   */
  boolean write(
      SessionFeed feed, DeliverySource cursor, long offset, boolean settled, Message message) {
    if (session.window.hasUnbound()) {
      InFlight again = session.window.rebind(InFlight.Place.of(cursor, offset));
      if (again != null) {
        outgoingPublishes.rebound(again, feed, cursor.id(), message);
        if (again.settled && !settled) {
          feed.settle(cursor.id(), offset);
        }
        return true;
      }
    }
    if (outgoingPublishes.hasResends()) {
      // New messages wait for the resends [MQTT-4.6.0-5].
      return false;
    }
    if (feed == set && retained.goesFirst(cursor, offset, message)) {
      return false;
    }
    boolean taken = writeNew(feed, cursor, offset, settled, message);
    if (taken && feed == set) {
      retained.written(cursor, offset, message);
    }
    return taken;
  }

  private boolean writeNew(
      SessionFeed feed, DeliverySource cursor, long offset, boolean settled, Message message) {
    Route route = feed.route(cursor, message);
    int qos = settled ? 0 : Math.min(MessageMapping.qos(message), route.qos());
    boolean sends =
        (route.permitted()
                || peer.access().ownsReply(route.topic(), message)
                || peer.access().takes(route.topic()))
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
      feed.settle(cursor.id(), offset);
    }
    return true;
  }

  /**
   * A message that is being delivered.
   *
   * @param feed null for a retained message, like {@code place}
   */
  record Delivery(
      Route route,
      @Nullable SessionFeed feed,
      InFlight.@Nullable Place place,
      int cursor,
      Message message) {}

  // ---- the connection

  /** Detaches after a disconnect; unacknowledged messages return to the engine. */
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
