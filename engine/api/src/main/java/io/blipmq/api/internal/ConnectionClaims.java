package io.blipmq.api.internal;

/** Implemented by the client of a remote broker, for bridges. Thread-safe. */
public interface ConnectionClaims {
  /** The operation of the native protocol. */
  String OPERATION = "connection.claim";

  /** The tag with the token. */
  String TOKEN = "token";

  /** The tag that spares an earlier connection whose requests wait behind blocked publishes. */
  String UNLESS_BLOCKED = "unless_blocked";

  /**
   * Has the broker close any earlier connection with the same token, now and at each reconnect. A
   * broker may not notice for long that a link has died, and keeps delivering to it. Without this
   * call, a client has a random token, which does not outlast it.
   */
  void claim(String token);
}
