package io.blipmq.api.codec;

import java.lang.reflect.Type;
import java.util.Optional;

/**
 * Supplies the implementations behind {@link Codec#json}, {@link Compression#zstd} and similar
 * methods. Providers are found with {@link java.util.ServiceLoader} and tried in the order in which
 * it returns them. Applications do not use this interface.
 */
public interface CodecProvider {
  /**
   * Returns a codec for the given media type and Java type, or empty if this provider does not
   * support the media type.
   *
   * @throws IllegalArgumentException if the media type is supported but the Java type is not
   */
  Optional<Codec<?>> codec(String contentType, Type type);

  /**
   * Returns the named content coding at the given level, or empty if this provider does not support
   * it.
   *
   * @throws IllegalStateException if a required library is missing; the message names the library
   */
  Optional<ContentCoding> coding(String name, int level);
}
