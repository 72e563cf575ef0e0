package io.blipmq.codecs;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.blipmq.api.internal.Warnings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;
import tools.jackson.databind.util.ClassUtil;

/**
 * Warns when the standard mapping loses a class's data, once for each class and cause. It only
 * looks at what Jackson has built, and changes nothing. Thread-safe.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class DroppedData extends SimpleModule {
  /** Shared by all mappers and codecs, because a program may create a codec for each message. */
  private static final ClassValue<Set<String>> SEEN =
      new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
          return ConcurrentHashMap.newKeySet();
        }
      };

  private final Predicate<Class<?>> named;

  /** Takes the sealed interfaces for which the mapper writes {@code @type}. */
  DroppedData(Predicate<Class<?>> named) {
    this.named = named;
  }

  @Override
  public void setupModule(SetupContext context) {
    context.addSerializerModifier(new NoProperties());
    context.addSerializerModifier(new UnnamedMembers());
    context.addDeserializerModifier(new UnreadFields());
  }

  /** Warns if a value is written without the properties that it adds to the codec's type. */
  static void check(ObjectMapper mapper, JavaType declared, @Nullable Object value) {
    JavaType element = declared.getContentType();
    if (element == null && value != null) {
      checkSubclass(mapper, declared, value.getClass());
    } else if (element != null && !element.isFinal() && !element.isJavaLangObject()) {
      elements(value).forEach(each -> check(mapper, element, each));
    }
  }

  private static Collection<?> elements(@Nullable Object container) {
    return switch (container) {
      case Collection<?> all -> all;
      case Map<?, ?> map -> map.values();
      case Object[] array -> Arrays.asList(array);
      case Optional<?> one -> one.stream().toList();
      case null, default -> List.of();
    };
  }

  private static void checkSubclass(ObjectMapper mapper, JavaType declared, Class<?> actual) {
    if (declared.hasRawClass(actual)
        || declared.isJavaLangObject()
        || !SEEN.get(actual).add(declared.getRawClass().getName())) {
      return;
    }
    try {
      SerializationContext context = mapper._serializationContext();
      ValueSerializer<?> used = context.findTypedValueSerializer(declared, true);
      if (used instanceof BeanSerializerBase || used instanceof UnknownSerializer) {
        List<String> lost = properties(context.findValueSerializer(actual));
        lost.removeAll(properties(used));
        warn(
            actual,
            lost,
            "the codec writes only the properties of "
                + declared.getRawClass().getSimpleName()
                + "; use a codec of the subclass, a sealed interface of records, or @JsonTypeInfo");
      }
    } catch (RuntimeException | LinkageError unmappable) {
      // The subclass has no mapping to compare with.
    }
  }

  private static List<String> properties(ValueSerializer<?> serializer) {
    List<String> names = new ArrayList<>();
    serializer.properties().forEachRemaining(property -> names.add(property.getName()));
    return names;
  }

  private static void warn(Class<?> type, List<String> members, String advice) {
    if (!members.isEmpty() && SEEN.get(type).add(advice)) {
      Warnings.warn(
          DroppedData.class,
          "event=codec_drops_data type=%s members=%s %s"
              .formatted(type.getName(), String.join(",", members), advice));
    }
  }

  /** Returns the program's own fields, except those whose mapping it has chosen by annotations. */
  private static Stream<AnnotatedField> plainFields(
      MapperConfig<?> config, BeanDescription.Supplier bean) {
    Set<String> ignored =
        config
            .getAnnotationIntrospector()
            .findPropertyIgnoralByName(config, bean.getClassInfo())
            .getIgnored();
    return StreamSupport.stream(bean.getClassInfo().fields().spliterator(), false)
        .filter(field -> !field.isTransient() && !ClassUtil.isJDKClass(field.getDeclaringClass()))
        .filter(field -> !ignored.contains(field.getName()))
        .filter(field -> !SealedRecords.isAnnotated(field.getAnnotated()))
        .filter(field ->
            getters(bean, field)
                .noneMatch(getter -> SealedRecords.isAnnotated(getter.getAnnotated())));
  }

  private static Stream<AnnotatedMethod> getters(
      BeanDescription.Supplier bean, AnnotatedField field) {
    return StreamSupport.stream(bean.getClassInfo().memberMethods().spliterator(), false)
        .filter(method -> FinalFields.isGetterOf(method, field.getName()));
  }

  private static final class NoProperties extends ValueSerializerModifier {
    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config,
        BeanDescription.Supplier bean,
        List<BeanPropertyWriter> properties) {
      if (properties.isEmpty()
          && bean.get().findAnyGetter() == null
          && !bean.getType().isTypeOrSubTypeOf(Iterable.class)
          && !bean.getType().isTypeOrSubTypeOf(CharSequence.class)
          && !bean.getClassInfo().hasAnnotation(JsonTypeInfo.class)) {
        warn(
            bean.getBeanClass(),
            plainFields(config, bean).map(AnnotatedField::getName).toList(),
            "the class has no property, so it is written as {}; use a record, or add getters");
      }
      return properties;
    }
  }

  private final class UnnamedMembers extends ValueSerializerModifier {
    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config,
        BeanDescription.Supplier bean,
        List<BeanPropertyWriter> properties) {
      warn(
          bean.getBeanClass(),
          properties.stream().filter(this::losesKind).map(BeanPropertyWriter::getName).toList(),
          "these sealed members are written without @type, so they cannot be read; annotate their"
              + " interface with @JsonTypeInfo(use = SIMPLE_NAME)");
      return properties;
    }

    private boolean losesKind(BeanPropertyWriter property) {
      Class<?> element = SealedRecords.elementOf(property.getType());
      return SealedRecords.appliesTo(element)
          && !named.test(element)
          && Stream.of(JsonTypeInfo.class, JsonSerialize.class, JsonDeserialize.class)
              .allMatch(mapping -> property.getAnnotation(mapping) == null);
    }
  }

  private static final class UnreadFields extends ValueDeserializerModifier {
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        BeanDeserializerBuilder builder) {
      ValueInstantiator creator = builder.getValueInstantiator();
      // Any other class reads its payload itself, or fails with an error.
      boolean readsProperties =
          (creator.canCreateUsingDefault() || creator.canCreateFromObjectWith())
              && !creator.canCreateUsingDelegate()
              && builder.getAnySetter() == null;
      if (readsProperties && !bean.getType().isRecordType()) {
        Set<String> read = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        builder.getProperties().forEachRemaining(property -> read.add(property.getName()));
        bean.get().findProperties().stream()
            .filter(property -> builder.hasProperty(property.getFullName()))
            .forEach(property -> read.add(property.getInternalName()));
        warn(
            bean.getBeanClass(),
            plainFields(config, bean)
                .filter(field ->
                    field.isPublic() || getters(bean, field).anyMatch(AnnotatedMethod::isPublic))
                .map(field -> DataClassModule.writtenName(config, field.getAnnotated()))
                .filter(name -> !read.contains(name))
                .toList(),
            "these fields are written but never read; use a record, add setters, or mark them with"
                + " @JsonProperty(access = READ_ONLY)");
      }
      return builder;
    }
  }
}
