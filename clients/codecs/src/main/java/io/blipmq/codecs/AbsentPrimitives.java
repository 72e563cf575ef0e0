package io.blipmq.codecs;

import io.blipmq.api.internal.MissingPrimitives;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.util.ClassUtil;

/**
 * Reads a missing primitive as zero or false, which some versions of Jackson refuse. Disabling
 * {@code FAIL_ON_NULL_FOR_PRIMITIVES} would also turn an explicit null into zero.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class AbsentPrimitives extends ValueDeserializerModifier {
  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
    return bean.getType().isPrimitive() && ClassUtil.isJacksonStdImpl(usual)
        ? new ZeroIfAbsent(usual, "")
        : usual;
  }

  private static final class ZeroIfAbsent extends DelegatingDeserializer {
    private final String member;

    ZeroIfAbsent(ValueDeserializer<?> usual, String member) {
      super(usual);
      this.member = member;
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property) {
      ValueDeserializer<?> usual = super.createContextual(context, property).getDelegatee();
      return new ZeroIfAbsent(usual, property == null ? member : property.getName());
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new ZeroIfAbsent(usual, member);
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      if (context.getAttribute(MissingPrimitives.class) instanceof MissingPrimitives missing
          && !missing.names().contains(member)) {
        try {
          var ignored = super.getAbsentValue(context);
        } catch (MismatchedInputException refused) {
          missing.names().add(member);
        }
      }
      return getEmptyValue(context);
    }
  }
}
