package io.blipmq.gateway.relay;

import java.nio.charset.StandardCharsets;

/**
 * The greeting with which a follower begins a connection to the leader's node-to-node port.
 *
 * <pre>
 *   0             7         8      9
 *   +-------------+---------+------+
 *   |   BLIPRLY   |   '1'   | mode |      the version is the last byte of the magic
 *   +-------------+---------+------+
 * </pre>
 */
final class RelayDescriptor {
  static final String MAGIC = "BLIPRLY1";
  static final byte CLEAR = 'C';
  static final byte TLS = 'T';

  /** The leader's answer. A release that does not relay answers in HTTP/2 or TLS instead. */
  static final byte READY = 'R';

  private RelayDescriptor() {}

  static byte[] greeting(boolean encrypted) {
    return (MAGIC + (char) (encrypted ? TLS : CLEAR)).getBytes(StandardCharsets.US_ASCII);
  }
}
