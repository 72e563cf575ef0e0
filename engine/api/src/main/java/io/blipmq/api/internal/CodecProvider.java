package io.blipmq.api.internal;

import java.lang.reflect.Type;
import java.util.Optional;

/**
 * The service through which {@code blipmq-codecs} supplies its codecs and content codings.
 *
 * @param <C> the API's codec, which this package must not import
 * @param <K> the API's content coding
 */
public interface CodecProvider<C, K> {
  /**
   * Returns a codec for the given media type and Java type, or empty if this provider does not
   * support the media type.
   *
   * @throws IllegalArgumentException if the media type is supported but the Java type is not
   */
  Optional<C> codec(String contentType, Type type);

  /**
   * Returns the named content coding at the given level, or empty if this provider does not support
   * it.
   *
   * @throws IllegalStateException if a required library is missing; the message names the library
   */
  Optional<K> coding(String name, int level);
}
