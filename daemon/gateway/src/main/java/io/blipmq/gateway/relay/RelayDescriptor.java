package io.blipmq.gateway.relay;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.Stream;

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

  /** The leader's answer. A release that does not relay answers in HTTP/2 or TLS instead. */
  static final byte READY = 'R';

  private RelayDescriptor() {}

  static byte[] greeting(RelayTls.Mode mode) {
    return (MAGIC + letter(mode)).getBytes(StandardCharsets.US_ASCII);
  }

  static Optional<RelayTls.Mode> mode(byte letter) {
    return Stream.of(RelayTls.Mode.values()).filter(one -> letter(one) == letter).findAny();
  }

  private static char letter(RelayTls.Mode mode) {
    return switch (mode) {
      case CLEAR -> 'C';
      case TLS -> 'T';
      case SECRET -> 'S';
    };
  }
}
