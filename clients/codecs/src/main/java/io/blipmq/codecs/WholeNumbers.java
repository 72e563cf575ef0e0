package io.blipmq.codecs;

import java.math.BigInteger;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.type.ArrayType;

/**
 * Refuses a number with a fraction for an integer, where Jackson would cut the fraction off.
 * Jackson's own switch would also refuse {@code 2.0}, which other languages write. Thread-safe.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class WholeNumbers extends ValueDeserializerModifier {
  private static final Set<Class<?>> TYPES =
      Set.of(
          byte.class,
          short.class,
          int.class,
          long.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          BigInteger.class,
          byte[].class,
          short[].class,
          int[].class,
          long[].class);

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
    return TYPES.contains(bean.getBeanClass()) ? new Checked(usual) : usual;
  }

  @Override
  public ValueDeserializer<?> modifyArrayDeserializer(
      DeserializationConfig config,
      ArrayType type,
      BeanDescription.Supplier bean,
      ValueDeserializer<?> usual) {
    return TYPES.contains(type.getRawClass()) ? new Checked(usual) : usual;
  }

  private static void check(JsonParser parser) {
    if (parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT) && parser.getDoubleValue() % 1 != 0) {
      throw MismatchedInputException.from(
          parser, Long.class, parser.getDoubleValue() + " does not fit a member for whole numbers");
    }
  }

  private static final class Checked extends DelegatingDeserializer {
    Checked(ValueDeserializer<?> usual) {
      super(usual);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Checked(usual);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      check(parser);
      return super.deserialize(
          parser.hasToken(JsonToken.START_ARRAY) ? new Elements(parser) : parser, context);
    }
  }

  private static final class Elements extends JsonParserDelegate {
    Elements(JsonParser parser) {
      super(parser);
    }

    @Override
    public @Nullable JsonToken nextToken() {
      JsonToken token = super.nextToken();
      check(this);
      return token;
    }
  }
}
