package io.blipmq.codecs;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.jsontype.TypeDeserializer;

/**
 * Reads a sealed interface that has an enum, whose values may be stored with or without a name. A
 * member's {@code @JsonDeserialize} replaces this reader, and a scalar goes to the interface's
 * factory, such as {@code valueOf}. Thread-safe.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class OptionalNames extends ValueDeserializerModifier {
  private final SealedRecords types;

  OptionalNames(SealedRecords types) {
    this.types = types;
  }

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
    return types.useForType(bean.getType()) && SealedRecords.hasEnums(bean.getBeanClass())
        ? new Reader(usual, bean.getType())
        : usual;
  }

  private final class Reader extends DelegatingDeserializer {
    private final JavaType type;
    private volatile @Nullable TypeDeserializer byName;

    Reader(ValueDeserializer<?> usual, JavaType type) {
      super(usual);
      this.type = type;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Reader(usual, type);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      TypeDeserializer names = byName;
      if (names == null) {
        names = types.readerOfNames(context, type);
        byName = names;
      }
      return deserializeWithType(parser, context, names);
    }

    @Override
    public Object deserializeWithType(
        JsonParser parser, DeserializationContext context, TypeDeserializer names) {
      // A member's own @JsonTypeInfo can name a class for values without a name.
      return parser.currentToken().isScalarValue() && !names.hasDefaultImpl()
          ? super.deserialize(parser, context)
          : super.deserializeWithType(parser, context, names);
    }
  }
}
