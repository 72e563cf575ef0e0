package io.blipmq.gateway;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Function;

/** Looks into a TLS client's first record (RFC 8446, section 4.1.2) without consuming it. */
final class ClientHello {
  private static final int RECORD_HEADER_BYTES = 5;

  /** The handshake message's type and length, the version, and the random number. */
  private static final int FIXED_BYTES = 4 + 2 + 32;

  private static final int SERVER_NAME = 0;
  private static final int SUPPORTED_GROUPS = 10;
  private static final int SIGNATURE_ALGORITHMS = 13;
  private static final int RSA_PSS_PSS_SHA256 = 0x0809;
  private static final int RSA_PSS_PSS_SHA512 = 0x080b;

  /** The length of the list of names, and the type of its first name. */
  private static final int NAME_PREFIX_BYTES = 3;

  private ClientHello() {}

  /** Returns the server name; empty if the record has none, is incomplete or is malformed. */
  static Optional<String> serverName(ByteBuf bytes) {
    return extension(
        bytes,
        SERVER_NAME,
        in ->
            in.skipBytes(NAME_PREFIX_BYTES)
                .readSlice(in.readUnsignedShort())
                .toString(StandardCharsets.US_ASCII));
  }

  /** Returns whether the client lists its curves, and this code is not among them. */
  static boolean lacksCurve(ByteBuf bytes, int code) {
    return lacks(bytes, SUPPORTED_GROUPS, code, code);
  }

  /** Returns whether the client lists its signature schemes, and none is for an RSA-PSS key. */
  static boolean lacksPssKeys(ByteBuf bytes) {
    return lacks(bytes, SIGNATURE_ALGORITHMS, RSA_PSS_PSS_SHA256, RSA_PSS_PSS_SHA512);
  }

  private static boolean lacks(ByteBuf bytes, int type, int lowest, int highest) {
    Function<ByteBuf, Boolean> search =
        in -> {
          for (ByteBuf codes = in.readSlice(in.readUnsignedShort()); codes.isReadable(); ) {
            int code = codes.readUnsignedShort();
            if (code >= lowest && code <= highest) {
              return false;
            }
          }
          return true;
        };
    return extension(bytes, type, search).orElse(false);
  }

  private static <T> Optional<T> extension(ByteBuf bytes, int type, Function<ByteBuf, T> reader) {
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
      while (in.readUnsignedShort() != type) {
        in.skipBytes(in.readUnsignedShort());
      }
      return Optional.of(reader.apply(in.skipBytes(Short.BYTES)));
    } catch (IndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
