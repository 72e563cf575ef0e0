package io.blipmq.codecs;

import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.GenericType;
import java.lang.reflect.Type;
import tools.jackson.databind.ObjectMapper;

/**
 * Creates codecs that use your own ObjectMapper, so that you can configure modules, mix-ins, naming
 * strategies and other Jackson data formats. For the default mapping, use the factory methods of
 * {@link Codec}.
 */
public final class JacksonCodecs {
  private JacksonCodecs() {}

  /**
   * Returns a copy of a mapper that reads Kotlin classes and immutable Java classes as the default
   * mapping does, and writes as before. A mapper with Jackson's Kotlin module is returned
   * unchanged.
   *
   * <ul>
   *   <li>A Kotlin data class is read through its primary constructor. A missing member gets its
   *       default value, or else zero or null. {@code isPaid} is written as {@code paid}, and read
   *       under both names.
   *   <li>Any other class needs a constructor without arguments, or one that Jackson can use. Its
   *       {@code val} properties are restored too.
   *   <li>A {@code val} outside the constructor keeps its initial value unless it holds plain data,
   *       such as text, times, data classes or collections of them.
   *   <li>A Java class's final fields are restored only if Jackson can set none of its properties.
   *   <li>A final field with an abstract type that is not data, such as {@code Clock}, keeps its
   *       initial value.
   *   <li>A missing primitive is zero or false, with every version of Jackson.
   *   <li>A record is refused if {@code @type} names another record of its sealed interface.
   * </ul>
   *
   * @throws UnsupportedOperationException if the mapper is of a subclass that cannot be rebuilt
   */
  public static ObjectMapper withImmutableClasses(ObjectMapper mapper) {
    boolean readsKotlin =
        mapper.registeredModules().stream()
            .anyMatch(each -> each.getClass().getSimpleName().equals("KotlinModule"));
    return readsKotlin ? mapper : mapper.rebuild().addModule(new DataClassModule()).build();
  }

  /** Returns a codec for a class that writes the mapper's format under the given media type. */
  public static <T> Codec<T> of(ObjectMapper mapper, String contentType, Class<T> type) {
    return MappedCodec.of(new Syntax(contentType, mapper, false), type);
  }

  /** Like {@link #of(ObjectMapper, String, Class)}, for a generic type. */
  public static <T> Codec<T> of(ObjectMapper mapper, String contentType, GenericType<T> type) {
    return MappedCodec.of(new Syntax(contentType, mapper, false), type.type());
  }

  /** Like {@link #of(ObjectMapper, String, Class)}, for a type known only at run time. */
  public static Codec<Object> of(ObjectMapper mapper, String contentType, Type type) {
    return MappedCodec.of(new Syntax(contentType, mapper, false), type);
  }

  /**
   * Returns a MessagePack codec for a class. It uses the mapper's configuration, regardless of the
   * format that the mapper was built for.
   */
  public static <T> Codec<T> messagePack(ObjectMapper mapper, Class<T> type) {
    return MappedCodec.of(new Syntax(Syntax.MESSAGE_PACK, mapper, true), type);
  }

  /** Like {@link #messagePack(ObjectMapper, Class)}, for a generic type. */
  public static <T> Codec<T> messagePack(ObjectMapper mapper, GenericType<T> type) {
    return MappedCodec.of(new Syntax(Syntax.MESSAGE_PACK, mapper, true), type.type());
  }
}
