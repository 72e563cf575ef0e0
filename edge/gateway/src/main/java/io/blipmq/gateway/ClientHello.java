package io.blipmq.gateway;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Looks into a TLS client's first record (RFC 8446, section 4.1.2) without consuming it. */
final class ClientHello {
  private static final int RECORD_HEADER_BYTES = 5;

  /** The handshake message's type and length, the version, and the random number. */
  private static final int FIXED_BYTES = 4 + 2 + 32;

  private static final int SERVER_NAME = 0;

  /** The length of the list of names, and the type of its first name. */
  private static final int NAME_PREFIX_BYTES = 3;

  private ClientHello() {}

  /** Returns the server name; empty if the record has none, is incomplete or is malformed. */
  static Optional<String> serverName(ByteBuf bytes) {
    int start = bytes.readerIndex();
    if (!bytes.isReadable(RECORD_HEADER_BYTES)) {
      return Optional.empty();
    }
    int length = bytes.getUnsignedShort(start + RECORD_HEADER_BYTES - Short.BYTES);
    if (!bytes.isReadable(RECORD_HEADER_BYTES + length)) {
      return Optional.empty();
    }
    try {
      ByteBuf in = bytes.slice(start + RECORD_HEADER_BYTES, length).skipBytes(FIXED_BYTES);
      in.skipBytes(in.readUnsignedByte()); // the session
      in.skipBytes(in.readUnsignedShort()); // the cipher suites
      in.skipBytes(in.readUnsignedByte()); // the compression methods
      in.skipBytes(Short.BYTES); // the length of the extensions
      while (in.readUnsignedShort() != SERVER_NAME) {
        in.skipBytes(in.readUnsignedShort());
      }
      in.skipBytes(Short.BYTES + NAME_PREFIX_BYTES);
      return Optional.of(in.readSlice(in.readUnsignedShort()).toString(StandardCharsets.US_ASCII));
    } catch (IndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
