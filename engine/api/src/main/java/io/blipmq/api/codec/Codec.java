package io.blipmq.api.codec;

import java.lang.reflect.Type;
import java.util.Optional;

/**
 * Encodes values of one type as bytes and decodes them again. Implementations must be thread-safe.
 *
 * <p>A custom codec implements {@link #contentType}, {@link #encode} and {@link #decode}. Of the
 * built-in codecs, {@link #string}, {@link #bytes} and {@link #reference} are always available; the
 * others require blipmq-codecs.
 *
 * @param <T> the type of the values, which are never null
 */
public interface Codec<T> {
  /**
   * Returns the media type that {@link #encode} produces, such as {@code application/json}. It must
   * be in lower case, have no parameters, and be at most 255 ASCII characters long.
   */
  String contentType();

  /**
   * Encodes a value. The returned array must not be modified afterwards.
   *
   * @throws RuntimeException of any kind, if the value cannot be encoded
   */
  byte[] encode(T value);

  /**
   * Decodes the value in {@code array[start, start + length)}. Implementations must treat the bytes
   * as untrusted, and must not retain or modify the array.
   *
   * @throws RuntimeException of any kind, unless the range holds exactly one complete, valid value
   */
  T decode(byte[] array, int start, int length);

  /**
   * Returns a codec that decodes the same values from another media type, or empty if there is
   * none. Consumers call this when a message declares a different media type than they expect.
   */
  default Optional<Codec<T>> forContentType(String contentType) {
    return contentType.equals(contentType()) ? Optional.of(this) : Optional.empty();
  }

  /**
   * Returns a codec for UTF-8 text ({@code text/plain}). It decodes any media type, as long as the
   * bytes are valid UTF-8.
   */
  static Codec<String> string() {
    return StringCodec.STRING;
  }

  /**
   * Returns a codec for raw bytes ({@code application/octet-stream}). It accepts any media type.
   */
  static Codec<byte[]> bytes() {
    return BytesCodec.BYTES;
  }

  /**
   * Returns a codec that passes objects by reference instead of encoding them. Every consumer
   * receives the same instance, so it must be immutable or safe to share. This works only in
   * memory: publishing to a remote broker, or at QoS 1 to a broker with a journal, is an invalid
   * request.
   */
  static <T> Codec<T> reference() {
    return new ReferenceCodec<>(Optional.empty());
  }

  /** Like {@link #reference()}, but consumers also check that each object has the given type. */
  static <T> Codec<T> reference(Class<T> type) {
    return new ReferenceCodec<>(Optional.of(type));
  }

  /**
   * Returns a JSON codec for a record, a class or any other type that Jackson can map. Unknown
   * properties are ignored. The codec also decodes messages that declare MessagePack, CBOR or, for
   * records, the binary layout.
   *
   * @throws IllegalStateException if blipmq-codecs is not on the class path or module path
   */
  static <T> Codec<T> json(Class<T> type) {
    return CodecProviders.codec(MediaTypes.JSON, type);
  }

  /** Returns a JSON codec for a type known only at run time, such as a parameter type. */
  static Codec<Object> json(Type type) {
    return CodecProviders.codec(MediaTypes.JSON, type);
  }

  /**
   * Returns a JSON codec for a generic type, as in {@code Codec.json(new GenericType<List<Order>>()
   * {})}.
   */
  static <T> Codec<T> json(GenericType<T> type) {
    return CodecProviders.codec(MediaTypes.JSON, type.type());
  }

  /** Returns a MessagePack codec that maps values as {@link #json(Class)} does. */
  static <T> Codec<T> messagePack(Class<T> type) {
    return CodecProviders.codec(MediaTypes.MESSAGE_PACK, type);
  }

  /** Returns a MessagePack codec for a generic type; see {@link #json(GenericType)}. */
  static <T> Codec<T> messagePack(GenericType<T> type) {
    return CodecProviders.codec(MediaTypes.MESSAGE_PACK, type.type());
  }

  /** Returns a CBOR (RFC 8949) codec that maps values as {@link #json(Class)} does. */
  static <T> Codec<T> cbor(Class<T> type) {
    return CodecProviders.codec(MediaTypes.CBOR, type);
  }

  /** Returns a CBOR codec for a generic type; see {@link #json(GenericType)}. */
  static <T> Codec<T> cbor(GenericType<T> type) {
    return CodecProviders.codec(MediaTypes.CBOR, type.type());
  }

  /**
   * Returns a compact binary codec for a record, or for a sealed interface of records. The layout
   * omits names and uses variable-length integers; new components may be added at the end. See
   * docs/codecs.md for the layout and the rules for evolving it.
   *
   * @throws IllegalArgumentException if a component has an unsupported type
   * @throws IllegalStateException if blipmq-codecs is not on the class path or module path
   */
  static <T> Codec<T> binary(Class<T> type) {
    return CodecProviders.codec(MediaTypes.BINARY, (Type) type);
  }
}
