package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import java.lang.ref.WeakReference;
import org.jspecify.annotations.Nullable;

/**
 * An outgoing QoS 1 or 2 PUBLISH, for as long as it holds a packet identifier. Used on the event
 * loop of the session's connection.
 */
final class InFlight {
  /** The message's position in the engine, which is never reused for another message. */
  record Place(int topic, int partition, long offset) {
    static Place of(DeliverySource cursor, long offset) {
      return new Place(cursor.topicId(), cursor.partitionIndex(), offset);
    }
  }

  /** The stage of the exchange. */
  enum State {
    /** The packet identifier is being written to the journal. */
    NOTED,
    /** PUBLISH has been written. */
    SENT,
    /** QoS 2: PUBREC has arrived, and that is being written to the journal. */
    RECEIVED,
    /** QoS 2: PUBREL was sent. */
    RELEASED,
    /** The client has completed the exchange, but the engine has not been told yet. */
    DONE
  }

  final int packetId;
  final int qos;
  final Route route;

  /** Null for a retained message, which is not an engine delivery. */
  final @Nullable Place place;

  /** Null after a restart, until the engine delivers it again. */
  @Nullable Message message;

  /** The message while the client is offline; gone once the engine has left it to the journal. */
  private @Nullable WeakReference<Message> lent;

  /** The feed that settles it; null if the engine has not delivered it to this connection. */
  @Nullable SessionFeed feed;

  int cursor;
  State state = State.SENT;

  /** The message's position in the sending order; 0 until it has been added to the window. */
  long order;

  /** Whether the engine still holds the message, and may redeliver it. */
  boolean kept;

  /** Whether the engine has been told that the client received the message. */
  boolean settled;

  /** Whether this connection waits for the message's acknowledgement. */
  boolean awaited;

  /** Returns whether this type of acknowledgement is valid now [MQTT-4.3.2-5], [MQTT-4.3.3-8]. */
  boolean awaits(int type) {
    return switch (type) {
      case PacketDescriptor.PUBACK -> qos == 1;
      case PacketDescriptor.PUBREC -> qos == 2;
      default -> qos == 2 && state != State.SENT;
    };
  }

  /** Leaves the message to the engine, which counts its memory and may evict it. */
  void lend() {
    // The engine drops an expired message, but the client must get it again [MQTT-4.4.0-1].
    if (message != null && message.ttlMillis() == 0 && state != State.RECEIVED) {
      lent = new WeakReference<>(message);
      message = null;
    }
  }

  /** Undoes {@link #lend}; returns false if the message is gone. */
  boolean takeBack() {
    WeakReference<Message> was = lent;
    if (was == null) {
      return true;
    }
    lent = null;
    message = was.get();
    return message != null;
  }

  InFlight(int packetId, int qos, Route route, @Nullable Place place, @Nullable Message message) {
    this.packetId = packetId;
    this.qos = qos;
    this.route = route;
    this.place = place;
    this.message = message;
    this.kept = place != null;
    this.settled = place == null;
  }
}
