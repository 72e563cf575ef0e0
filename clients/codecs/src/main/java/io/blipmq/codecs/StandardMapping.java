package io.blipmq.codecs;

import io.blipmq.api.codec.Codec;
import java.lang.reflect.Type;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.dataformat.cbor.CBORMapper;

/** The mappers behind the factory methods of {@link Codec}. Thread-safe. */
final class StandardMapping {
  private static final StandardMapping PLAIN = new StandardMapping(null);

  /**
   * Only for codecs of sealed interfaces and their containers. Other codecs write such a member
   * whole, with no name, and so do these if the member's interface has an enum.
   */
  private static final StandardMapping SEALED =
      new StandardMapping(new SealedRecords(type -> !SealedRecords.hasEnums(type)));

  /** For codecs of sealed interfaces that have an enum, which name every sealed member. */
  private static final StandardMapping WITH_ENUMS =
      new StandardMapping(new SealedRecords(type -> true));

  private final ObjectMapper json;
  private final ObjectMapper cbor;

  private StandardMapping(@Nullable SealedRecords types) {
    json = mapper(JsonMapper.builder(), types);
    cbor = mapper(CBORMapper.builder(), types);
  }

  /** Reads immutable classes, ignores unknown properties, and refuses bytes after the value. */
  private static ObjectMapper mapper(MapperBuilder<?, ?> builder, @Nullable SealedRecords types) {
    if (types != null) {
      builder.addModule(
          new SimpleModule("optional-names").setDeserializerModifier(new OptionalNames(types)));
    }
    ObjectMapper unchecked =
        builder
            .setDefaultTyping(types)
            // A later module's modifiers run first, and AbsentPrimitives needs Jackson's own
            // readers.
            .addModule(
                new SimpleModule("whole-numbers").setDeserializerModifier(new WholeNumbers()))
            .addModule(new DataClassModule())
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();
    var checks = new DroppedData(type -> types != null && types.names(type), unchecked);
    return unchecked.rebuild().addModule(checks).build();
  }

  /** Returns the codec for a media type; empty if that is unsupported. */
  static <T> Optional<Codec<T>> codec(String contentType, Type type) {
    return of(SealedRecords.elementOf(PLAIN.json.constructType(type)))
        .syntax(contentType)
        .map(syntax -> MappedCodec.standard(syntax, type));
  }

  private static StandardMapping of(Class<?> element) {
    if (!SealedRecords.needsNames(element)) {
      return PLAIN;
    }
    return SealedRecords.hasEnums(element) ? WITH_ENUMS : SEALED;
  }

  private Optional<Syntax> syntax(String contentType) {
    return switch (contentType) {
      case "application/json" -> Optional.of(new Syntax(contentType, json, false));
      case "application/cbor" -> Optional.of(new Syntax(contentType, cbor, false));
      case Syntax.MESSAGE_PACK -> Optional.of(new Syntax(contentType, json, true));
      default -> Optional.empty();
    };
  }
}
