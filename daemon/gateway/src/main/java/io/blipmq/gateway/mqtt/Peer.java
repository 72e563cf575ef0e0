package io.blipmq.gateway.mqtt;

import io.blipmq.core.access.FilterAccess;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;

/** The parts of a connection that its flows use. */
record Peer(MqttConnection connection, MqttContext hub, Terms terms) {

  /**
   * The limits and options that the client has declared.
   *
   * @param receiveMaximum the most unacknowledged PUBLISH packets that it accepts
   * @param maximumPacketSize the largest packet that it accepts
   * @param topicAliasMaximum the most topic aliases that it accepts
   * @param problemInformation whether it wants reason strings in every packet type
   * @param bridge whether it wants no echo of its own messages, and RETAIN as published
   */
  record Terms(
      int version,
      int receiveMaximum,
      long maximumPacketSize,
      int topicAliasMaximum,
      boolean problemInformation,
      boolean bridge) {
    /** The largest size of a packet with a reason string, not counting the text. */
    private static final int AROUND_REASON_BYTES = 16;

    /**
     * Returns the reason string to send. It is empty if the client has not asked for them, or if
     * the packet would be too large [MQTT-3.2.2-19], [MQTT-3.4.2-2], [MQTT-3.5.2-2],
     * [MQTT-3.14.2-3].
     */
    String told(String text) {
      long most = maximumPacketSize - AROUND_REASON_BYTES;
      return problemInformation && PacketEncoder.reasonBytes(text) <= most ? text : "";
    }
  }

  GatewayServices services() {
    return connection.services();
  }

  ChannelExecutor executor() {
    return connection.executor();
  }

  OutboundBuffer outbound() {
    return connection.outbound();
  }

  ClientConnection client() {
    return connection.client();
  }

  Mailbox mailbox() {
    return connection.mailbox();
  }

  Access access() {
    return connection.access();
  }

  FilterAccess filters() {
    return connection.checkedBroker().filters();
  }

  int version() {
    return terms.version();
  }

  boolean five() {
    return terms.version() == PacketDescriptor.VERSION_5;
  }
}
