package io.blipmq.codecs;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Field;
import java.lang.reflect.Parameter;
import java.util.HashMap;
import java.util.Map;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.util.TokenBuffer;

/**
 * Reads a Kotlin data class that is written under other names than its parameters declare. Without
 * parameter names in the class file, a parameter's annotation has no effect on writing.
 *
 * <p>Aliases would not do: another writer's payload can have both names, with different meanings.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class RenamedParameters extends ValueDeserializerModifier {
  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
    Map<String, String> names =
        DataClass.of(bean.getBeanClass())
            .map(type -> declaredNames(config, bean.getClassInfo(), type))
            .orElse(Map.of());
    return names.isEmpty() ? usual : new Renaming(usual, names);
  }

  /** Maps each written name to the declared name, where the two differ. */
  private static Map<String, String> declaredNames(
      DeserializationConfig config, AnnotatedClass members, DataClass type) {
    Map<String, String> names = new HashMap<>();
    Parameter[] parameters = type.constructor().getParameters();
    for (int i = 0; i < parameters.length; i++) {
      Field field = type.fields().get(i);
      JsonProperty declared = parameters[i].getAnnotation(JsonProperty.class);
      if (declared != null
          && !parameters[i].isNamePresent()
          && !isNamedForWriting(members, field)) {
        String written = DataClassModule.writtenName(config, field);
        if (!declared.value().isEmpty() && !declared.value().equals(written)) {
          names.put(written, declared.value());
        }
      }
    }
    return names;
  }

  private static boolean isNamedForWriting(AnnotatedClass members, Field field) {
    for (AnnotatedMethod method : members.memberMethods()) {
      if (FinalFields.isGetterOf(method, field.getName())
          && method.hasAnnotation(JsonProperty.class)) {
        return true;
      }
    }
    return field.isAnnotationPresent(JsonProperty.class);
  }

  /** Renames the members of an object that has none of the declared names. */
  private static final class Renaming extends DelegatingDeserializer {
    private final Map<String, String> names;

    Renaming(ValueDeserializer<?> usual, Map<String, String> names) {
      super(usual);
      this.names = names;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Renaming(usual, names);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      if (!parser.hasToken(JsonToken.START_OBJECT) && !parser.hasToken(JsonToken.PROPERTY_NAME)) {
        return super.deserialize(parser, context);
      }
      TokenBuffer object = copy(parser, context, Map.of());
      if (!hasDeclaredName(object.asParserOnFirstToken(context))) {
        object = copy(object.asParserOnFirstToken(context), context, names);
      }
      return super.deserialize(object.asParserOnFirstToken(context), context);
    }

    private boolean hasDeclaredName(JsonParser object) {
      for (String name = object.nextName(); name != null; name = object.nextName()) {
        if (names.containsValue(name)) {
          return true;
        }
        object.nextToken();
        object.skipChildren();
      }
      return false;
    }

    /** Copies the rest of an object. After a type id, the parser is already at a member. */
    private static TokenBuffer copy(
        JsonParser parser, DeserializationContext context, Map<String, String> newNames) {
      TokenBuffer copy = context.bufferForInputBuffering(parser);
      copy.writeStartObject();
      String name =
          parser.hasToken(JsonToken.START_OBJECT) ? parser.nextName() : parser.currentName();
      for (; name != null; name = parser.nextName()) {
        copy.writeName(newNames.getOrDefault(name, name));
        parser.nextToken();
        copy.copyCurrentStructure(parser);
      }
      copy.writeEndObject();
      return copy;
    }
  }
}
