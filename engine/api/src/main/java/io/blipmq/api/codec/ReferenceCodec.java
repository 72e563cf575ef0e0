package io.blipmq.api.codec;

import io.blipmq.api.internal.ByReference;
import java.util.Optional;

/**
 * A marker codec that makes typed topics pass objects by reference instead of encoding them; see
 * {@link Codec#reference}.
 *
 * @param <T> the type of the objects
 */
final class ReferenceCodec<T> implements Codec<T>, ByReference<T> {
  private final Optional<Class<T>> type;

  ReferenceCodec(Optional<Class<T>> type) {
    this.type = type;
  }

  @Override
  @SuppressWarnings("unchecked") // without a type the caller of Codec.reference() vouches for it
  public T cast(Object reference) {
    if (type.isPresent() && !type.get().isInstance(reference)) {
      throw new MalformedPayloadException(
          "the message holds a "
              + reference.getClass().getName()
              + ", this consumer takes "
              + type.get().getName());
    }
    return (T) reference;
  }

  @Override
  public String contentType() {
    return "application/vnd.blipmq.reference";
  }

  @Override
  public byte[] encode(T value) {
    throw new UnsupportedOperationException("Codec.reference() cannot encode; use a typed topic");
  }

  @Override
  public T decode(byte[] array, int start, int length) {
    throw new MalformedPayloadException(
        "the message holds bytes, Codec.reference() takes objects only");
  }

  @Override
  public String toString() {
    return "Codec.reference()";
  }
}
