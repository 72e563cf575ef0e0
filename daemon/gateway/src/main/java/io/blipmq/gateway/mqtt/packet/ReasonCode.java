package io.blipmq.gateway.mqtt.packet;

/** Reason codes of version 5, and the return codes of CONNACK in 3.1 and 3.1.1. */
public final class ReasonCode {
  public static final int SUCCESS = 0x00;
  public static final int DISCONNECT_WITH_WILL = 0x04;
  public static final int NO_MATCHING_SUBSCRIBERS = 0x10;
  public static final int NO_SUBSCRIPTION_EXISTED = 0x11;
  public static final int UNSPECIFIED_ERROR = 0x80;
  public static final int MALFORMED_PACKET = 0x81;
  public static final int PROTOCOL_ERROR = 0x82;
  public static final int IMPLEMENTATION_SPECIFIC_ERROR = 0x83;
  public static final int UNSUPPORTED_PROTOCOL_VERSION = 0x84;
  public static final int CLIENT_IDENTIFIER_NOT_VALID = 0x85;
  public static final int BAD_USER_NAME_OR_PASSWORD = 0x86;
  public static final int NOT_AUTHORIZED = 0x87;
  public static final int SERVER_UNAVAILABLE = 0x88;
  public static final int SERVER_BUSY = 0x89;
  public static final int BANNED = 0x8A;
  public static final int SERVER_SHUTTING_DOWN = 0x8B;
  public static final int BAD_AUTHENTICATION_METHOD = 0x8C;
  public static final int KEEP_ALIVE_TIMEOUT = 0x8D;
  public static final int SESSION_TAKEN_OVER = 0x8E;
  public static final int TOPIC_FILTER_INVALID = 0x8F;
  public static final int TOPIC_NAME_INVALID = 0x90;
  public static final int PACKET_IDENTIFIER_IN_USE = 0x91;
  public static final int PACKET_IDENTIFIER_NOT_FOUND = 0x92;
  public static final int RECEIVE_MAXIMUM_EXCEEDED = 0x93;
  public static final int TOPIC_ALIAS_INVALID = 0x94;
  public static final int PACKET_TOO_LARGE = 0x95;
  public static final int QUOTA_EXCEEDED = 0x97;
  public static final int ADMINISTRATIVE_ACTION = 0x98;
  public static final int USE_ANOTHER_SERVER = 0x9C;
  public static final int MAXIMUM_CONNECT_TIME = 0xA0;

  /** The return codes of CONNACK in MQTT 3.1 and 3.1.1. */
  public static final int OLD_UNACCEPTABLE_VERSION = 1;

  public static final int OLD_IDENTIFIER_REJECTED = 2;
  public static final int OLD_SERVER_UNAVAILABLE = 3;
  public static final int OLD_BAD_USER_NAME_OR_PASSWORD = 4;
  public static final int OLD_NOT_AUTHORIZED = 5;

  /** The SUBACK code for a failure in MQTT 3.1.1. */
  public static final int OLD_FAILURE = 0x80;

  private ReasonCode() {}

  public static boolean isError(int code) {
    return code >= UNSPECIFIED_ERROR;
  }

  /** Maps a reason code to the return code of CONNACK in MQTT 3.1 and 3.1.1. */
  public static int old(int code) {
    return switch (code) {
      case SUCCESS -> SUCCESS;
      case UNSUPPORTED_PROTOCOL_VERSION -> OLD_UNACCEPTABLE_VERSION;
      case CLIENT_IDENTIFIER_NOT_VALID -> OLD_IDENTIFIER_REJECTED;
      case BAD_USER_NAME_OR_PASSWORD -> OLD_BAD_USER_NAME_OR_PASSWORD;
      case NOT_AUTHORIZED, BANNED -> OLD_NOT_AUTHORIZED;
      default -> OLD_SERVER_UNAVAILABLE;
    };
  }
}
