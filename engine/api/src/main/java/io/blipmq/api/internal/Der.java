package io.blipmq.api.internal;

import java.nio.ByteBuffer;
import java.security.cert.X509Extension;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One value in ASN.1's distinguished encoding, for the extensions that the JDK hands out only as
 * bytes. Two values are equal if their encodings are. Immutable.
 *
 * <p>Methods throw {@link IllegalArgumentException} for bytes that are not well formed.
 */
public record Der(int tag, ByteBuffer content) {
  private static final int TAG_NUMBER = 0x1F;
  private static final int LONG_LENGTH = 0x80;
  private static final int MAX_LENGTH_BYTES = 3;

  public static Der of(byte[] encoded) {
    return read(ByteBuffer.wrap(encoded));
  }

  /** Returns the value of an extension, without the string that wraps it. */
  public static Optional<Der> extension(X509Extension owner, String oid) {
    return Optional.ofNullable(owner.getExtensionValue(oid)).map(bytes -> of(of(bytes).bytes()));
  }

  private static Der read(ByteBuffer in) {
    require(in.remaining() >= 2);
    int tag = Byte.toUnsignedInt(in.get());
    int length = Byte.toUnsignedInt(in.get());
    if (length >= LONG_LENGTH) {
      int count = length - LONG_LENGTH;
      require(count > 0 && count <= Math.min(MAX_LENGTH_BYTES, in.remaining()));
      for (length = 0; count > 0; count--) {
        length = length << Byte.SIZE | Byte.toUnsignedInt(in.get());
      }
    }
    require(length <= in.remaining());
    ByteBuffer content = in.slice(in.position(), length);
    in.position(in.position() + length);
    return new Der(tag, content);
  }

  private static void require(boolean wellFormed) {
    if (!wellFormed) {
      throw new IllegalArgumentException("a value is not valid DER");
    }
  }

  public byte[] bytes() {
    byte[] bytes = new byte[content.remaining()];
    content.duplicate().get(bytes);
    return bytes;
  }

  /** Returns the values that this one consists of. */
  public List<Der> parts() {
    List<Der> parts = new ArrayList<>();
    for (ByteBuffer in = content.duplicate(); in.hasRemaining(); ) {
      parts.add(read(in));
    }
    return parts;
  }

  /** Returns the part that ASN.1 writes as {@code [number]}. */
  public Optional<Der> field(int number) {
    return parts().stream().filter(part -> (part.tag & TAG_NUMBER) == number).findFirst();
  }

  /** Returns whether the boolean part {@code [number]} is true. */
  public boolean flag(int number) {
    return field(number).map(Der::bytes).filter(one -> one.length > 0 && one[0] != 0).isPresent();
  }
}
