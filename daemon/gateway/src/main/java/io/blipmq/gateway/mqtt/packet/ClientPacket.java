package io.blipmq.gateway.mqtt.packet;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A packet from a client. Immutable, except for arrays, which callers must not change. */
public sealed interface ClientPacket {
  /**
   * Opens a session.
   *
   * @param bridge whether the client announces itself as a bridge, as mosquitto does
   */
  record Connect(
      int version,
      boolean bridge,
      boolean cleanStart,
      int keepAliveSeconds,
      String clientId,
      @Nullable Will will,
      Credentials credentials,
      Properties properties)
      implements ClientPacket {}

  record Credentials(@Nullable String userName, @Nullable String password) {}

  /** A published message, or the message of a will. */
  final class Publish implements ClientPacket {
    private final int flags;
    private final String topic;
    private final int packetId;
    private final Properties properties;
    private final byte[] payload;

    Publish(int flags, String topic, int packetId, Properties properties, byte[] payload) {
      this.flags = flags;
      this.topic = topic;
      this.packetId = packetId;
      this.properties = properties;
      this.payload = payload;
    }

    /** Whether the packet may have been sent before. */
    public boolean dup() {
      return (flags & 8) != 0;
    }

    public int qos() {
      return flags >> 1 & 3;
    }

    public boolean retain() {
      return (flags & 1) != 0;
    }

    /** Returns the topic; empty if the packet has only an alias. */
    public String topic() {
      return topic;
    }

    /** Returns the packet identifier; 0 at QoS 0. */
    public int packetId() {
      return packetId;
    }

    public Properties properties() {
      return properties;
    }

    public byte[] payload() {
      return payload;
    }
  }

  /** The message to publish if the connection ends without DISCONNECT. */
  record Will(Publish message) {}

  /**
   * PUBACK, PUBREC, PUBREL or PUBCOMP.
   *
   * @param type the packet type, from {@link PacketDescriptor}
   */
  record Ack(int type, int packetId, int reasonCode) implements ClientPacket {}

  /**
   * Subscribes to filters.
   *
   * @param identifier the subscription identifier; 0 if there is none
   */
  record Subscribe(int packetId, int identifier, List<Filter> filters) implements ClientPacket {}

  /**
   * One filter and its options.
   *
   * @param retainHandling when to send retained messages: 0 always, 1 if the subscription is new, 2
   *     never
   */
  record Filter(
      String filter, int qos, boolean noLocal, boolean retainAsPublished, int retainHandling) {}

  /** Ends subscriptions. */
  record Unsubscribe(int packetId, List<String> filters) implements ClientPacket {}

  /** PINGREQ. */
  record Ping() implements ClientPacket {}

  /**
   * Ends the connection.
   *
   * @param sessionExpirySeconds {@link Properties#ABSENT} to leave it unchanged
   */
  record Disconnect(int reasonCode, long sessionExpirySeconds) implements ClientPacket {}

  /** Extended authentication, which needs a method in CONNECT. */
  record Auth(int reasonCode) implements ClientPacket {}
}
