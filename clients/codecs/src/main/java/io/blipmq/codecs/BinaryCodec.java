package io.blipmq.codecs;

import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.MalformedPayloadException;
import java.lang.reflect.Type;
import java.util.Optional;

/**
 * Encodes a record as a version byte followed by its components. docs/codecs.md describes the
 * layout and how it may evolve.
 */
final class BinaryCodec<T> implements Codec<T> {
  static final String CONTENT_TYPE = "application/vnd.blipmq.binary";

  private static final int VERSION = 1;

  private final BinaryType type;
  private final Type javaType;
  private final Siblings<T> siblings;

  private BinaryCodec(BinaryType type, Type javaType) {
    this.type = type;
    this.javaType = javaType;
    siblings = new Siblings<>(javaType);
  }

  /**
   * Returns the codec for a record or a sealed interface of records.
   *
   * @throws IllegalArgumentException if a component has an unsupported type
   */
  static <T> BinaryCodec<T> of(Type type) {
    if (!isReadable(type)) {
      throw new IllegalArgumentException(
          type.getTypeName() + " is neither a record nor a sealed interface of records");
    }
    return new BinaryCodec<>(new BinaryTypes().of(type, type.getTypeName()), type);
  }

  /** Returns whether the type is supported as a top-level value. */
  static boolean isReadable(Type type) {
    return type instanceof Class<?> single && (single.isRecord() || single.isSealed());
  }

  @Override
  public String contentType() {
    return CONTENT_TYPE;
  }

  @Override
  public byte[] encode(T value) {
    ByteWriter out = new ByteWriter();
    out.put(VERSION);
    type.write(out, value);
    return out.toByteArray();
  }

  @Override
  @SuppressWarnings("unchecked") // the type was made for T
  public T decode(byte[] array, int start, int length) {
    ByteReader in = new ByteReader(array, start, length);
    int version = in.next();
    if (version != VERSION) {
      throw new MalformedPayloadException(
          "binary layout of version " + version + "; this reader knows version " + VERSION);
    }
    T value = (T) type.read(in, 0);
    if (in.left() > 0) {
      throw new MalformedPayloadException(in.left() + " extra bytes after the value");
    }
    return value;
  }

  @Override
  public Optional<Codec<T>> forContentType(String contentType) {
    return contentType.equals(CONTENT_TYPE) ? Optional.of(this) : siblings.of(contentType);
  }

  @Override
  public String toString() {
    return "Codec[" + CONTENT_TYPE + " of " + javaType.getTypeName() + "]";
  }
}
