package io.blipmq.codecs;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.exc.InvalidTypeIdException;

/**
 * Refuses to read a record from an object whose {@code @type} names another kind of its sealed
 * interface, unless the record reads that member itself. Thread-safe.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class KindCheck extends ValueDeserializerModifier {
  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
    if (!bean.getType().isRecordType()
        || !(usual instanceof BeanDeserializerBase plain)
        || plain.getValueInstantiator().canCreateUsingDelegate()
        || plain.hasProperty(SealedRecords.MEMBER)) {
      return usual;
    }
    Map<String, Class<?>> others = SealedRecords.otherKinds(bean.getBeanClass());
    return others.isEmpty() || collectsKind(config, plain, bean.get())
        ? usual
        : new Checked(usual, bean.getType(), others);
  }

  private static boolean collectsKind(
      DeserializationConfig config, BeanDeserializerBase plain, BeanDescription bean) {
    boolean collects = bean.findAnySetterAccessor() != null;
    for (var properties = plain.properties(); properties.hasNext(); ) {
      SettableBeanProperty one = properties.next();
      collects |=
          one.getAnnotation(JsonAnySetter.class) != null
              || one.findAliases(config).contains(PropertyName.construct(SealedRecords.MEMBER));
    }
    return collects;
  }

  private static final class Checked extends DelegatingDeserializer {
    private final JavaType type;
    private final Map<String, Class<?>> others;

    Checked(ValueDeserializer<?> usual, JavaType type, Map<String, Class<?>> others) {
      super(usual);
      this.type = type;
      this.others = others;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Checked(usual, type, others);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      // The reader of the interface has consumed the object's start, and chosen by its name.
      return super.deserialize(
          parser.hasToken(JsonToken.START_OBJECT) ? new CheckingParser(parser) : parser, context);
    }

    /** Sees the member even if Jackson skips it, without parsing the object twice. */
    private final class CheckingParser extends JsonParserDelegate {
      private final TokenStreamContext object;

      CheckingParser(JsonParser parser) {
        super(parser);
        object = parser.streamReadContext();
      }

      @Override
      public @Nullable JsonToken nextToken() {
        JsonToken token = super.nextToken();
        if (token == JsonToken.VALUE_STRING
            && object.equals(streamReadContext())
            && SealedRecords.MEMBER.equals(currentName())) {
          String name = getString();
          Class<?> sealed = others.get(name);
          if (sealed != null) {
            String problem =
                "@type %s is not %s; read the interface %s to get every kind"
                    .formatted(name, type.getRawClass().getSimpleName(), sealed.getSimpleName());
            throw InvalidTypeIdException.from(this, problem, type, name);
          }
        }
        return token;
      }
    }
  }
}
