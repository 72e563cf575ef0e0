package io.blipmq.gateway.connection;

import io.blipmq.api.ErrorCode;
import java.util.Locale;

/**
 * Why a connection ended, a request was refused or a message was dropped. The {@linkplain #code
 * codes} appear in the log, in metrics and in findings, so they never change.
 */
public enum Cause {
  /** The client closed the connection or asked the server to close it. */
  CLOSED,
  /** The connection was reset. */
  CONNECTION_LOST,
  /** An HTTP connection had no further request. */
  IDLE,
  SHUTDOWN,
  /** An operator closed the connection or ended its session. */
  ADMINISTRATOR,
  /** The key, user or certificate of the connection has ended, or has lost a permission. */
  KEY_REVOKED,
  /** An operator has banned the connection's login. */
  BANNED,
  /** The connection's browser token or JWT has expired. */
  TOKEN_EXPIRED,
  NOT_LEADER,
  PROTOCOL_ERROR(
      Concern.HIGH,
      "they violate the protocol",
      "Check that the client uses the protocol and the TLS setting of this port."),
  TLS_FAILED(
      Concern.HIGH,
      "TLS fails",
      "Check that the client trusts the broker's certificate, and that its own is valid."),
  HELLO_TIMEOUT(
      Concern.LOW,
      "they do not complete the handshake in time",
      "Find out what connects without sending anything, or raise server.hello_timeout_ms."),
  KEEP_ALIVE(
      Concern.LOW,
      "their keep alive expires",
      "Check the client's network and power, or give it a longer keep alive."),
  TAKEN_OVER(
      Concern.HIGH,
      "another connection uses the same client ID",
      "Give each client an ID of its own."),
  TOO_MANY_CONNECTIONS(
      Concern.HIGH,
      "there are too many connections",
      "Look for a client that leaks connections, or raise server.max_connections and the heap."),
  NOT_READING(
      Concern.HIGH,
      "they stop reading or sending halfway",
      "Find out what is keeping the client busy. A larger heap has room for more"
          + " slow clients."),
  BAD_LOGIN(
      Concern.HIGH,
      "their login is missing or wrong",
      "Give the client a valid API key or token, or a user name and password."),
  NOT_PERMITTED(
      Concern.HIGH,
      "permission is missing",
      "Correct the client's topic, or give its key or user the permission."),
  TOO_LARGE(
      Concern.HIGH,
      "they are too large",
      "Send smaller messages, or raise server.max_message_size_bytes."),
  INVALID_REQUEST(Concern.LOW, "they are not valid", "Correct the client."),
  NOT_FOUND(
      Concern.LOW,
      "they refer to something that does not exist",
      "Correct the name in the client, or create the topic or group."),
  CONFLICT(Concern.LOW, "they conflict with something that exists", "Correct the client."),
  TIMEOUT(Concern.LOW, "they take too long", "Check the client's network and the broker's load."),
  QUEUE_FULL(
      Concern.LOW,
      "a queue or a limit is full",
      "Raise the limit that the message names, or free what fills it."),
  STORAGE_FULL(
      Concern.LOW, "the journal is full", "Let consumers catch up, or raise wal.max_bytes."),
  STORAGE_FAILED(Concern.LOW, "the journal fails", "See the log, and check the disk."),
  INTERNAL_ERROR(
      Concern.HIGH, "the broker fails", "See the stack trace in the log, and report the fault.");

  /** How quickly repeated incidents become a finding. */
  enum Concern {
    /** Part of normal operation. */
    NONE,
    /** Healthy installations see it now and then, or another check reports the root cause. */
    LOW,
    HIGH
  }

  private final String code = name().toLowerCase(Locale.ROOT).replace('_', '-');
  private final Concern concern;
  private final String because;
  private final String remedy;

  Cause() {
    this(Concern.NONE, "", "");
  }

  Cause(Concern concern, String because, String remedy) {
    this.concern = concern;
    this.because = because;
    this.remedy = remedy;
  }

  /** Returns the cause that corresponds to an error code. */
  public static Cause of(ErrorCode error) {
    return switch (error) {
      case INVALID_REQUEST, BAD_PAYLOAD -> INVALID_REQUEST;
      case UNAUTHENTICATED -> BAD_LOGIN;
      case NOT_PERMITTED -> NOT_PERMITTED;
      case TOPIC_NOT_FOUND, SUBSCRIPTION_NOT_FOUND -> NOT_FOUND;
      case TIMEOUT -> TIMEOUT;
      case CONFLICT -> CONFLICT;
      case TOO_LARGE -> TOO_LARGE;
      case NOT_LEADER -> NOT_LEADER;
      case QUEUE_FULL -> QUEUE_FULL;
      case CLOSED, SHUTTING_DOWN -> SHUTDOWN;
      case STORAGE_FAILED -> STORAGE_FAILED;
      case STORAGE_FULL -> STORAGE_FULL;
      case DISCONNECTED -> CONNECTION_LOST;
    };
  }

  /** Returns the name that operators see, such as {@code too-large}. */
  public String code() {
    return code;
  }

  Concern concern() {
    return concern;
  }

  /** Completes "Requests are refused because …". */
  String because() {
    return because;
  }

  String remedy() {
    return remedy;
  }
}
