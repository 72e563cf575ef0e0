package io.blipmq.gateway.mqtt.packet;

/**
 * A client has violated the specification. The connection must be closed; an MQTT 5 client is told
 * the reason code.
 */
public final class MalformedPacketException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int reasonCode;

  private MalformedPacketException(int reasonCode, String text) {
    super(text, null, false, false);
    this.reasonCode = reasonCode;
  }

  /** One of {@link ReasonCode}. */
  public int reasonCode() {
    return reasonCode;
  }

  /** Returns a description of the problem. */
  public String text() {
    return String.valueOf(getMessage());
  }

  /** Creates an exception for a packet that cannot be parsed. */
  public static MalformedPacketException malformed(String text) {
    return new MalformedPacketException(ReasonCode.MALFORMED_PACKET, text);
  }

  /** Creates an exception for a well-formed packet that is not allowed at this point. */
  public static MalformedPacketException protocolError(String text) {
    return new MalformedPacketException(ReasonCode.PROTOCOL_ERROR, text);
  }

  /** Creates an exception with another reason code. */
  public static MalformedPacketException of(int reasonCode, String text) {
    return new MalformedPacketException(reasonCode, text);
  }
}
