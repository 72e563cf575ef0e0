package io.blipmq.codecs;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.blipmq.api.BlipException;
import java.lang.reflect.Modifier;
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
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.PropertyName;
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
 * Refuses to write a value that the standard mapping could not read back whole. It only looks at
 * what Jackson has built, and never refuses to read. Thread-safe.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class DroppedData extends SimpleModule {
  /** The declared types as which a class has passed the check for subclasses. */
  private static final ClassValue<Set<String>> CHECKED = names();

  /** The fields of a class that its reader skips. A codec builds its reader before it writes. */
  private static final ClassValue<Set<String>> UNREAD = names();

  private final Predicate<Class<?>> named;
  private final ObjectMapper unchecked;

  /**
   * Creates the checks for a mapper.
   *
   * @param named the sealed interfaces for which the mapper writes {@code @type}
   * @param unchecked the same mapper without this module
   */
  DroppedData(Predicate<Class<?>> named, ObjectMapper unchecked) {
    this.unchecked = unchecked;
    this.named = named;
  }

  private static ClassValue<Set<String>> names() {
    return new ClassValue<>() {
      @Override
      protected Set<String> computeValue(Class<?> type) {
        return ConcurrentHashMap.newKeySet();
      }
    };
  }

  @Override
  public void setupModule(SetupContext context) {
    context.addSerializerModifier(new LostFields());
    context.addSerializerModifier(new UnnamedMembers());
    context.addDeserializerModifier(new UnreadFields());
  }

  /** Throws if a value is written without the properties that it adds to the codec's type. */
  static void check(ObjectMapper mapper, JavaType declared, @Nullable Object value) {
    JavaType element = declared.getContentType();
    if (element == null && value != null) {
      checkSubclass(mapper, declared, value.getClass());
    } else if (element != null && !element.isFinal() && !element.isJavaLangObject()) {
      Collection<?> all = elements(value);
      if (all != null) {
        all.forEach(each -> check(mapper, element, each));
      }
    }
  }

  /** Returns null for anything but a container. */
  private static @Nullable Collection<?> elements(@Nullable Object container) {
    return switch (container) {
      case Collection<?> all -> all;
      case Map<?, ?> map -> map.values();
      case Object[] array -> Arrays.asList(array);
      case Optional<?> one -> one.stream().toList();
      case null, default -> null;
    };
  }

  private static void checkSubclass(ObjectMapper mapper, JavaType declared, Class<?> actual) {
    String name = declared.getRawClass().getName();
    if (declared.hasRawClass(actual)
        || declared.isJavaLangObject()
        || CHECKED.get(actual).contains(name)) {
      return;
    }
    SerializationContext context = mapper._serializationContext();
    ValueSerializer<?> used = context.findTypedValueSerializer(declared, true);
    if ((used instanceof BeanSerializerBase || used instanceof UnknownSerializer)
        && addsState(actual, declared.getRawClass())) {
      List<String> lost = new ArrayList<>();
      try {
        lost.addAll(properties(context.findValueSerializer(actual)));
      } catch (RuntimeException | LinkageError unmappable) {
        // The subclass has no mapping to compare with.
      }
      lost.removeAll(properties(used));
      refuse(
          actual,
          lost,
          "the codec writes only the properties of "
              + declared.getRawClass().getSimpleName()
              + "; use a codec of the subclass, a sealed interface of records, or @JsonTypeInfo");
    }
    CHECKED.get(actual).add(name);
  }

  /** Without a field of its own, a subclass can only compute its properties. */
  private static boolean addsState(Class<?> actual, Class<?> declared) {
    return Stream.<Class<?>>iterate(
            actual, type -> !type.isAssignableFrom(declared), Class::getSuperclass)
        .flatMap(type -> Stream.of(type.getDeclaredFields()))
        .anyMatch(field -> !Modifier.isStatic(field.getModifiers()));
  }

  private static List<String> properties(ValueSerializer<?> serializer) {
    List<String> names = new ArrayList<>();
    serializer.properties().forEachRemaining(property -> names.add(property.getName()));
    return names;
  }

  private static void refuse(Class<?> type, List<String> members, String advice) {
    if (!members.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "%s would lose %s: %s".formatted(type.getName(), String.join(",", members), advice));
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

  private final class LostFields extends ValueSerializerModifier {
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
        refuse(
            bean.getBeanClass(),
            plainFields(config, bean).map(AnnotatedField::getName).toList(),
            "the class has no property, so it is written as {}; use a record, or add getters");
      }
      Set<String> unread = UNREAD.get(bean.getBeanClass());
      properties.replaceAll(each -> unread.contains(each.getName()) ? new Unread(each) : each);
      return properties;
    }
  }

  /** Writes a field that is never read, if a reader gets the same value from its constructor. */
  private final class Unread extends BeanPropertyWriter {
    Unread(BeanPropertyWriter usual) {
      super(usual);
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return new Unread(new BeanPropertyWriter(this, name) {});
    }

    @Override
    public void serializeAsProperty(Object bean, JsonGenerator out, SerializationContext context)
        throws Exception {
      Object copy = unchecked.readValue(unchecked.writeValueAsBytes(bean), bean.getClass());
      if (!Arrays.equals(
          unchecked.writeValueAsBytes(get(bean)), unchecked.writeValueAsBytes(get(copy)))) {
        refuse(
            bean.getClass(),
            List.of(getName()),
            "the field is written but never read; use a record, add a setter, or mark it with"
                + " @JsonProperty(access = READ_ONLY)");
      }
      super.serializeAsProperty(bean, out, context);
    }
  }

  private final class UnnamedMembers extends ValueSerializerModifier {
    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config,
        BeanDescription.Supplier bean,
        List<BeanPropertyWriter> properties) {
      List<BeanPropertyWriter> unnamed = properties.stream().filter(this::losesKind).toList();
      properties.replaceAll(each -> unnamed.contains(each) ? new Unnamed(each, unnamed) : each);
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

  /** Writes a sealed member that has no {@code @type}, if it holds no value. */
  private static final class Unnamed extends BeanPropertyWriter {
    /** All such members of the class, so that one refusal names them together. */
    private final List<BeanPropertyWriter> all;

    Unnamed(BeanPropertyWriter usual, List<BeanPropertyWriter> all) {
      super(usual);
      this.all = all;
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return new Unnamed(new BeanPropertyWriter(this, name) {}, all);
    }

    @Override
    public void serializeAsProperty(Object bean, JsonGenerator out, SerializationContext context)
        throws Exception {
      check(bean);
      super.serializeAsProperty(bean, out, context);
    }

    @Override
    public void serializeAsElement(Object bean, JsonGenerator out, SerializationContext context)
        throws Exception {
      check(bean);
      super.serializeAsElement(bean, out, context);
    }

    private void check(Object bean) throws Exception {
      List<String> lost = new ArrayList<>();
      for (BeanPropertyWriter member : all) {
        if (holdsValue(member.get(bean))) {
          lost.add(member.getName());
        }
      }
      refuse(
          bean.getClass(),
          lost,
          "these sealed members are written without @type, so they cannot be read; annotate their"
              + " interface with @JsonTypeInfo(use = SIMPLE_NAME)");
    }

    private static boolean holdsValue(@Nullable Object member) {
      Collection<?> elements = elements(member);
      return elements == null ? member != null : elements.stream().anyMatch(Unnamed::holdsValue);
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
        plainFields(config, bean)
            .filter(field ->
                field.isPublic() || getters(bean, field).anyMatch(AnnotatedMethod::isPublic))
            .map(field -> DataClassModule.writtenName(config, field.getAnnotated()))
            .filter(name -> !read.contains(name))
            .forEach(UNREAD.get(bean.getBeanClass())::add);
      }
      return builder;
    }
  }
}
