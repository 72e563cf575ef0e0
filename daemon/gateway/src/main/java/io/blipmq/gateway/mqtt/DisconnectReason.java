package io.blipmq.gateway.mqtt;

import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Writes the last packet of a connection that the server closes. Stateless. */
final class DisconnectReason {
  private DisconnectReason() {}

  /**
   * Writes the reason, if the client's protocol version allows that at this point.
   *
   * @param version the client's protocol level
   * @param connect null if no CONNECT has arrived
   * @param acknowledged whether CONNACK has been written, after which the reason goes in a
   *     DISCONNECT
   */
  static void write(
      ByteBuf out,
      int version,
      ClientPacket.@Nullable Connect connect,
      boolean acknowledged,
      Reason reason) {
    if (!acknowledged && reason.code() == ReasonCode.SERVER_SHUTTING_DOWN) {
      // Clients report a refusal as an error, but reconnect quietly after a closed connection.
      return;
    }
    String told = connect == null ? "" : ConnectAdmission.terms(connect).told(reason.text());
    boolean five = version == PacketDescriptor.VERSION_5;
    if (acknowledged) {
      if (five) {
        PacketEncoder.disconnect(out, reason.code(), told);
      }
    } else if (five ? takesRefusal(connect) : isOldRefusal(connect, reason.code())) {
      PacketEncoder.refusal(out, version, ofConnack(reason.code()), told);
    }
  }

  record Reason(int code, String text) {}

  /** Replaces a reason code that only DISCONNECT may carry [MQTT-3.2.2-8]. */
  private static int ofConnack(int reason) {
    return reason == ReasonCode.SESSION_TAKEN_OVER || reason == ReasonCode.MAXIMUM_CONNECT_TIME
        ? ReasonCode.SERVER_UNAVAILABLE
        : reason;
  }

  /** Whether the client's maximum packet size can hold a refusing CONNACK [MQTT-3.1.2-24]. */
  private static boolean takesRefusal(ClientPacket.@Nullable Connect connect) {
    return connect == null
        || ConnectAdmission.terms(connect).maximumPacketSize() >= PacketEncoder.REFUSAL_BYTES;
  }

  /** Whether 3.1.1 has a return code for the reason; if not, just close [MQTT-3.1.4-1]. */
  private static boolean isOldRefusal(ClientPacket.@Nullable Connect connect, int reason) {
    return reason == ReasonCode.UNSUPPORTED_PROTOCOL_VERSION
        || (connect != null
            && reason != ReasonCode.MALFORMED_PACKET
            && reason != ReasonCode.PROTOCOL_ERROR);
  }
}
