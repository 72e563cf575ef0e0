package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.gateway.mqtt.packet.MalformedPacketException;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the messages that a client has yet to acknowledge: QoS 1 until PUBACK, QoS 2 until
 * PUBCOMP. Used on the connection's event loop, except for the journal's callbacks.
 *
 * <p>For a persistent session, each QoS 2 step is written to the journal as a <i>note</i>, so that
 * no crash delivers a message twice:
 *
 * <pre>
 *   packet identifier and place noted ─▶ PUBLISH ─▶ PUBREC ─▶ that noted ─▶ PUBREL ─▶ PUBCOMP
 *                                                     └─ settled ── recorded ──┴─▶ note removed
 * </pre>
 *
 * <p>After a restart, a note shows either that the client has the message, or which packet
 * identifier to resend it with [MQTT-4.4.0-1]. The engine's redelivery is recognized by its
 * position.
 */
final class OutgoingPublishes {
  private final Peer peer;
  private final Session session;
  private final PublishWriter writer;
  private final DeliveryFlow deliveries;
  private final PacketIdJournal packetIds;
  private final ArrayDeque<InFlight> resends = new ArrayDeque<>(0);
  private final List<InFlight> finishing = new ArrayList<>(0);
  private final SendWindow sendWindow;
  private int awaited;

  /** The feed that has gathered PUBACKs of the current read; null if none has. */
  private @Nullable SessionFeed acknowledged;

  OutgoingPublishes(Peer peer, Session session, PublishWriter writer, DeliveryFlow deliveries) {
    this.peer = peer;
    this.session = session;
    this.writer = writer;
    this.deliveries = deliveries;
    this.packetIds = new PacketIdJournal(peer, session, this);
    this.sendWindow = new SendWindow(peer);
  }

  /** Returns whether the client has messages to acknowledge. */
  boolean awaitsAny() {
    return awaited > 0;
  }

  /** Returns whether the {@link SendWindow} is full [MQTT-3.3.4-9]. */
  boolean isFull() {
    return awaited >= sendWindow.size() || session.window.isFull();
  }

  /**
   * Assigns a packet identifier and sends the message, after noting it in the journal if necessary.
   */
  void send(int qos, DeliveryFlow.Delivery delivery) {
    Message message = delivery.message();
    Route route = delivery.route();
    if (route.retainAsPublished() && !route.retain() && MessageMapping.retain(message)) {
      route = route.retained();
    }
    InFlight one = new InFlight(session.window.free(), qos, route, delivery.place(), message);
    one.feed = delivery.feed();
    one.cursor = delivery.cursor();
    session.window.add(one);
    await(one);
    if (packetIds.needs(one)) {
      one.state = InFlight.State.NOTED;
      packetIds.note(one);
    } else {
      write(one, 0);
    }
  }

  private void await(InFlight one) {
    if (!one.awaited) {
      one.awaited = true;
      awaited++;
    }
  }

  private void awaitNoMore(InFlight one) {
    if (one.awaited) {
      one.awaited = false;
      awaited--;
    }
  }

  private void write(InFlight one, int dup) {
    one.state = InFlight.State.SENT;
    Message message = one.message;
    if (message != null) {
      writer.write(one.route, dup | one.qos << 1, one.packetId, message);
    }
  }

  /** Called once the journal has stored the message's packet identifier and state. */
  void noted(InFlight one) {
    if (one.state == InFlight.State.NOTED) {
      write(one, 0);
    } else if (one.state == InFlight.State.RECEIVED) {
      release(one, ReasonCode.SUCCESS);
    }
  }

  /** Called when a packet identifier becomes free. */
  void freed() {
    deliveries.unblock();
  }

  // ---- the client's acknowledgements

  void received(int type, int packetId, int reason) {
    InFlight one = session.window.get(packetId);
    if (one != null && !one.awaits(type)) {
      throw MalformedPacketException.protocolError(
          "unexpected packet type %d for packet identifier %d, which has QoS %d"
              .formatted(type, packetId, one.qos));
    }
    switch (type) {
      case PacketDescriptor.PUBACK -> {
        if (one != null && one.state == InFlight.State.SENT) {
          rejectIfError(one, reason);
          settleLater(one);
          finish(one);
        }
      }
      case PacketDescriptor.PUBREC -> received(one, packetId, reason);
      default -> {
        if (one != null && one.state == InFlight.State.RELEASED) {
          finish(one);
        }
      }
    }
    deliveries.unblock();
  }

  private void received(@Nullable InFlight one, int packetId, int reason) {
    if (ReasonCode.isError(reason)) {
      // [MQTT-4.3.3-4]: the exchange is over, whether there was one or not.
      if (one != null && one.state == InFlight.State.SENT) {
        rejectIfError(one, reason);
        finish(one);
      }
    } else if (one == null || one.state == InFlight.State.DONE) {
      pubrel(packetId, ReasonCode.PACKET_IDENTIFIER_NOT_FOUND);
    } else if (one.state == InFlight.State.RELEASED) {
      pubrel(packetId, ReasonCode.SUCCESS);
    } else if (one.state == InFlight.State.SENT) {
      one.state = InFlight.State.RECEIVED;
      if (packetIds.needs(one)) {
        packetIds.note(one);
      } else {
        settle(one);
        release(one, ReasonCode.SUCCESS);
      }
    }
  }

  /**
   * Makes a dead letter of a job that a group's member refuses, because no other member may get it
   * [MQTT-4.8.2-6].
   */
  private void rejectIfError(InFlight one, int reason) {
    SessionFeed feed = one.feed;
    InFlight.Place place = one.place;
    if (ReasonCode.isError(reason)
        && feed != null
        && feed.shared() != null
        && place != null
        && !one.settled) {
      String why =
          "MQTT client %s answered with reason code 0x%02X".formatted(session.clientId, reason);
      // A message that the group has taken back is no longer in flight, and cannot be rejected.
      one.settled =
          feed.consumer()
                  .settle(one.cursor, place.offset(), place.offset(), new Disposition.Reject(why))
              == 0;
    }
  }

  private void release(InFlight one, int reason) {
    one.state = InFlight.State.RELEASED;
    one.message = null;
    pubrel(one.packetId, reason);
  }

  private void pubrel(int packetId, int reason) {
    PacketEncoder.ack(
        peer.outbound().buffer(), peer.version(), PacketDescriptor.PUBREL, packetId, reason, "");
  }

  /** Settles the message in the engine, now or when the engine redelivers it to this connection. */
  static void settle(InFlight one) {
    SessionFeed feed = one.feed;
    InFlight.Place place = one.place;
    if (feed != null && place != null && !one.settled) {
      one.settled = true;
      feed.consumer().settle(one.cursor, place.offset(), place.offset(), Disposition.ACCEPT);
    }
    one.settled |= !one.kept;
  }

  /** Gathers a PUBACK, so that the engine gets the acknowledgements of one read as ranges. */
  private void settleLater(InFlight one) {
    SessionFeed feed = one.feed;
    if (feed != null && one.place != null && !one.settled) {
      if (feed != acknowledged) {
        settleGathered();
        acknowledged = feed;
      }
      one.settled = true;
      feed.settle(one.cursor, one.place.offset());
    }
  }

  /** Passes the gathered PUBACKs to the engine. Must precede any other packet, and a close. */
  void settleGathered() {
    SessionFeed feed = acknowledged;
    if (feed != null) {
      acknowledged = null;
      feed.settleNow();
    }
  }

  /** Completes the exchange. */
  private void finish(InFlight one) {
    one.state = InFlight.State.DONE;
    one.message = null;
    awaitNoMore(one);
    sendWindow.grow();
    settle(one);
    if (one.settled) {
      packetIds.free(one);
    }
  }

  // ---- from one connection to the next

  /**
   * Resumes the previous connection's exchanges: PUBREL immediately, PUBLISH as the window allows.
   * A note that the journal had not confirmed may never be stored, so it is written again first.
   */
  void resume() {
    if (session.window.used() > 0) {
      sendWindow.startSlowly(deliveries::unblock);
    }
    boolean evicted = false;
    for (InFlight one : session.window.inOrder()) {
      evicted |= !one.takeBack();
    }
    for (InFlight one : session.window.inOrder()) {
      if (evicted && one.kept) {
        // As after a restart, the engine delivers them all again, in their order [MQTT-4.6.0-1].
        one.message = null;
      }
      switch (one.state) {
        case NOTED, SENT -> {
          if (one.message != null) {
            resends.add(one);
          }
        }
        case RECEIVED -> packetIds.note(one);
        case RELEASED -> release(one, ReasonCode.SUCCESS);
        case DONE -> {
          if (one.settled) {
            packetIds.free(one);
          }
        }
      }
    }
  }

  boolean hasResends() {
    return !resends.isEmpty();
  }

  /** Resends one message; false if the client accepts no more for now. */
  boolean resend() {
    if (awaited >= sendWindow.size()) {
      return false;
    }
    InFlight one = resends.removeFirst();
    Message message = one.message;
    boolean due = one.state == InFlight.State.SENT || one.state == InFlight.State.NOTED;
    boolean own = message != null && peer.access().ownsReply(one.route.topic(), message);
    if (due && !one.kept && !own && !peer.access().reads(one.route.topic())) {
      // Only the session has this message, so keep it for a connection that may read it.
      return true;
    }
    boolean takes =
        message == null
            || ((own || peer.access().takes(one.route.topic()))
                && writer.fits(one.route, one.qos, message));
    if (due && !takes) {
      // The previous connection accepted larger packets [MQTT-3.1.2-25], or had more permissions.
      finish(one);
    } else if (due) {
      await(one);
      if (one.state == InFlight.State.NOTED) {
        packetIds.note(one);
      } else {
        write(one, PublishWriter.DUP);
      }
    }
    return true;
  }

  /** Matches a redelivery to its existing packet identifier. Called under the engine's lock. */
  void rebound(InFlight one, SessionFeed feed, int cursor, Message message) {
    one.feed = feed;
    one.cursor = cursor;
    switch (one.state) {
      case NOTED, SENT -> {
        if (one.message == null) {
          one.message = message;
          if (!one.awaited) {
            resends.add(one);
          }
        }
      }
      case RECEIVED, RELEASED -> one.settled = true;
      case DONE -> {
        one.settled = true;
        finishing.add(one);
      }
    }
  }

  /** Called after a feed has passed its pending settlements to the engine. */
  void settled() {
    if (!finishing.isEmpty()) {
      finishing.forEach(packetIds::free);
      finishing.clear();
    }
  }

  // ---- revoked deliveries

  /**
   * Handles deliveries that the engine has taken back, because the group's ack deadline passed, the
   * group was moved, or the topic was deleted. Called under the engine's lock.
   *
   * <p>A message that the client may have seen keeps its packet identifier, and counts against the
   * receive maximum, until the client acknowledges it [MQTT-2.2.1-4], [MQTT-4.9.0-2]; the server
   * cannot end the exchange. That acknowledgement still settles the message, unless another
   * consumer has received it. If the engine redelivers it to this client meanwhile, it is not sent
   * again [MQTT-4.4.0-1].
   */
  void revoked(SessionFeed feed, Set<InFlight.Place> places) {
    for (InFlight one : session.window.inOrder()) {
      if (one.feed == feed && one.place != null && places.contains(one.place)) {
        revoked(one, feed.shared() != null);
      }
    }
  }

  private void revoked(InFlight one, boolean ofGroup) {
    switch (one.state) {
      case NOTED -> {
        // The client has not seen it.
        one.state = InFlight.State.DONE;
        one.message = null;
        awaitNoMore(one);
        packetIds.forget(one);
        freed();
      }
      case SENT -> {
        if (!ofGroup || packetIds.needs(one)) {
          // The client keeps it, but others may get it too [MQTT-3.10.4-3], [MQTT-4.8.2-4].
          one.kept = false;
          one.settled = true;
          packetIds.keep(one);
        } else {
          one.message = null;
        }
        session.window.expect(one);
      }
      case RECEIVED -> session.window.expect(one);
      case RELEASED, DONE -> {}
    }
  }

  /**
   * Makes the session responsible for the selected messages, which the engine will not redeliver.
   */
  void keepOwn(Predicate<InFlight> which) {
    for (InFlight one : session.window.inOrder()) {
      if (which.test(one)) {
        keepOwn(one);
      }
    }
  }

  private void keepOwn(InFlight one) {
    if (one.kept) {
      one.kept = false;
      packetIds.keep(one);
      settle(one);
    }
  }

  /** Called after a disconnect. A group's messages go to another member, except at QoS 2. */
  void closed() {
    settleGathered();
    packetIds.end();
    sendWindow.closed();
    resends.clear();
    for (InFlight one : session.window.inOrder()) {
      SessionFeed feed = one.feed;
      if (feed != null && feed.shared() != null && one.qos == 2 && session.persistent) {
        // [MQTT-4.8.2-4], [MQTT-4.8.2-5]
        keepOwn(one);
      } else if (feed != null && feed.shared() != null) {
        session.window.remove(one);
        continue;
      }
      session.window.unbind(one);
    }
  }
}
