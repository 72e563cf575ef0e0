package io.blipmq.gateway.mqtt;

import io.blipmq.api.ErrorCode;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.mqtt.packet.ReasonCode;

/** Maps the engine's errors to MQTT 5 reason codes. */
final class Reasons {
  private Reasons() {}

  /** Returns the code for PUBACK and PUBREC. */
  static int ofPublish(ErrorCode code) {
    return switch (code) {
      case NOT_PERMITTED, UNAUTHENTICATED -> ReasonCode.NOT_AUTHORIZED;
      case TOPIC_NOT_FOUND, INVALID_REQUEST -> ReasonCode.TOPIC_NAME_INVALID;
      case QUEUE_FULL, STORAGE_FULL, TOO_LARGE -> ReasonCode.QUOTA_EXCEEDED;
      case SUBSCRIPTION_NOT_FOUND,
          TIMEOUT,
          CONFLICT,
          NOT_LEADER,
          BAD_PAYLOAD,
          CLOSED,
          STORAGE_FAILED,
          SHUTTING_DOWN,
          DISCONNECTED ->
          ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR;
    };
  }

  /** Returns the cause to log for a reason code in CONNACK or DISCONNECT. */
  static Cause cause(int reason) {
    return switch (reason) {
      case ReasonCode.SERVER_SHUTTING_DOWN, ReasonCode.SERVER_UNAVAILABLE -> Cause.SHUTDOWN;
      case ReasonCode.SESSION_TAKEN_OVER -> Cause.TAKEN_OVER;
      case ReasonCode.ADMINISTRATIVE_ACTION -> Cause.ADMINISTRATOR;
      case ReasonCode.BANNED -> Cause.BANNED;
      case ReasonCode.KEEP_ALIVE_TIMEOUT -> Cause.KEEP_ALIVE;
      case ReasonCode.PACKET_TOO_LARGE -> Cause.TOO_LARGE;
      case ReasonCode.SERVER_BUSY, ReasonCode.QUOTA_EXCEEDED -> Cause.QUEUE_FULL;
      case ReasonCode.NOT_AUTHORIZED,
          ReasonCode.BAD_USER_NAME_OR_PASSWORD,
          ReasonCode.BAD_AUTHENTICATION_METHOD ->
          Cause.BAD_LOGIN;
      case ReasonCode.CLIENT_IDENTIFIER_NOT_VALID,
          ReasonCode.TOPIC_NAME_INVALID,
          ReasonCode.TOPIC_FILTER_INVALID ->
          Cause.INVALID_REQUEST;
      case ReasonCode.UNSPECIFIED_ERROR -> Cause.STORAGE_FAILED;
      default -> Cause.PROTOCOL_ERROR;
    };
  }

  /** Returns the code for SUBACK. */
  static int ofSubscribe(ErrorCode code) {
    return switch (code) {
      case NOT_PERMITTED, UNAUTHENTICATED -> ReasonCode.NOT_AUTHORIZED;
      case TOPIC_NOT_FOUND, INVALID_REQUEST -> ReasonCode.TOPIC_FILTER_INVALID;
      case QUEUE_FULL, STORAGE_FULL -> ReasonCode.QUOTA_EXCEEDED;
      case SUBSCRIPTION_NOT_FOUND,
          TIMEOUT,
          CONFLICT,
          TOO_LARGE,
          NOT_LEADER,
          BAD_PAYLOAD,
          CLOSED,
          STORAGE_FAILED,
          SHUTTING_DOWN,
          DISCONNECTED ->
          ReasonCode.UNSPECIFIED_ERROR;
    };
  }

  /** Returns the code for CONNACK. */
  static int ofConnect(ErrorCode code) {
    return switch (code) {
      case QUEUE_FULL, STORAGE_FULL -> ReasonCode.QUOTA_EXCEEDED;
      case INVALID_REQUEST,
          UNAUTHENTICATED,
          NOT_PERMITTED,
          TOPIC_NOT_FOUND,
          SUBSCRIPTION_NOT_FOUND,
          TIMEOUT,
          CONFLICT,
          TOO_LARGE,
          NOT_LEADER,
          BAD_PAYLOAD,
          CLOSED,
          STORAGE_FAILED,
          SHUTTING_DOWN,
          DISCONNECTED ->
          ReasonCode.SERVER_UNAVAILABLE;
    };
  }
}
