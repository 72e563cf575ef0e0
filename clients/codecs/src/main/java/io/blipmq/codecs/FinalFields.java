package io.blipmq.codecs;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.io.Serializable;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Modifier;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.AnnotationMap;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.util.SimpleBeanPropertyDefinition;

/**
 * Sets the final field behind a getter if no constructor parameter does. Jackson writes such a
 * property but skips it when reading, so the object would silently keep its default value.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class FinalFields extends ValueDeserializerModifier {
  /** Kotlin calls the getter of {@code isPaid} the same, and adds a suffix for a value class. */
  static boolean isGetterOf(AnnotatedMethod method, String field) {
    String name = method.getName().replaceFirst("[-$].*", "");
    String capitalized = Character.toUpperCase(field.charAt(0)) + field.substring(1);
    return method.getParameterCount() == 0
        && (name.equals("get" + capitalized)
            || name.equals("is" + capitalized)
            || (name.startsWith("is") && name.equals(field)));
  }

  @Override
  public List<BeanPropertyDefinition> updateProperties(
      DeserializationConfig config,
      BeanDescription.Supplier bean,
      List<BeanPropertyDefinition> properties) {
    Class<?> type = bean.getBeanClass();
    if (!DataClass.isKotlin(type) && !readsNothing(bean.get())) {
      return properties;
    }
    return properties.stream().map(each -> settable(config, bean.getClassInfo(), each)).toList();
  }

  /** A Java class that has a setter or a creator has chosen which properties a payload may set. */
  private static boolean readsNothing(BeanDescription bean) {
    return bean.findDefaultConstructor() != null
        && !bean.isRecordType()
        && bean.findAnySetterAccessor() == null
        && bean.findProperties().stream().noneMatch(BeanPropertyDefinition::couldDeserialize);
  }

  private static BeanPropertyDefinition settable(
      DeserializationConfig config, AnnotatedClass type, BeanPropertyDefinition property) {
    if (property.couldDeserialize() || !property.hasGetter()) {
      return property;
    }
    AnnotatedMethod getter = property.getGetter();
    for (AnnotatedField field : type.fields()) {
      if (Modifier.isFinal(field.getModifiers())
          && isGetterOf(getter, field.getName())
          && field.getRawType().equals(getter.getRawType())
          && holdsData(field)
          && !isCollaborator(config, field, getter)) {
        AnnotationMap annotations =
            AnnotationMap.of(
                Stream.of(
                        getter.getAnnotated().getAnnotations(),
                        field.getAnnotated().getAnnotations())
                    .flatMap(Arrays::stream)
                    .toList());
        JsonProperty declared = annotations.get(JsonProperty.class);
        if (declared != null && declared.access() == JsonProperty.Access.READ_ONLY) {
          return property;
        }
        return SimpleBeanPropertyDefinition.construct(
            config, field.withAnnotations(annotations), property.getFullName());
      }
    }
    return property;
  }

  /** Tells a value from a constant or a collaborator, which Jackson may be unable to read. */
  private static boolean holdsData(AnnotatedField field) {
    Class<?> owner = field.getDeclaringClass();
    boolean passed =
        Arrays.stream(owner.getDeclaredConstructors())
            .anyMatch(each -> List.of(each.getParameterTypes()).contains(field.getRawType()));
    return DataClass.isKotlin(owner)
        ? passed || isValue(field.getType())
        : passed
            && owner.getModule().isOpen(owner.getPackageName(), BeanDescription.class.getModule());
  }

  /** Returns whether a field has an abstract type, such as a clock, with no sign of being data. */
  private static boolean isCollaborator(
      DeserializationConfig config, AnnotatedField field, AnnotatedMethod getter) {
    JavaType type = field.getType();
    Class<?> raw = type.getRawClass();
    return !type.isConcrete()
        && !config.mapAbstractType(type).isConcrete()
        && !type.hasContentType()
        && !raw.isSealed()
        && Stream.of(Serializable.class, Comparable.class, Iterable.class, CharSequence.class)
            .noneMatch(data -> data.isAssignableFrom(raw))
        && Stream.<AnnotatedElement>concat(
                Stream.<AnnotatedElement>of(raw, field.getAnnotated(), getter.getAnnotated()),
                Stream.of(raw.getDeclaredMethods()))
            .flatMap(each -> Stream.of(each.getAnnotations()))
            .noneMatch(each -> each.annotationType().isAnnotationPresent(JacksonAnnotation.class));
  }

  /** Jackson also writes types that it cannot read, such as Kotlin's regular expressions. */
  private static boolean isValue(JavaType type) {
    if (type.hasContentType()) {
      return isValue(type.getContentType());
    }
    Class<?> raw = type.getRawClass();
    if (raw.isPrimitive() || raw.isEnum() || raw.isRecord()) {
      return true;
    }
    if (raw.getName().startsWith("java.")) {
      return raw == Object.class
          || raw == Locale.class
          || raw == Currency.class
          || raw == ZoneId.class
          || (type.isConcrete() && Comparable.class.isAssignableFrom(raw));
    }
    return raw.isAnnotationPresent(JsonTypeInfo.class)
        || DataClass.of(raw).isPresent()
        || (type.isConcrete()
            && Arrays.stream(raw.getConstructors())
                .anyMatch(each -> each.getParameterCount() == 0));
  }
}
