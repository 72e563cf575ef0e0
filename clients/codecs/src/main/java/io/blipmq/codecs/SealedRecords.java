package io.blipmq.codecs;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.blipmq.api.internal.Printable;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.DefaultTyping;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonSerializable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.jsontype.PolymorphicTypeValidator;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.jsontype.TypeIdResolver;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.jsontype.impl.DefaultTypeResolverBuilder;
import tools.jackson.databind.jsontype.impl.TypeIdResolverBase;
import tools.jackson.databind.util.ClassUtil;

/**
 * Writes a value of a sealed interface of records with its record's simple name in {@code @type}.
 * An enum constant beside the records becomes an array of the enum's name and its own. Looks a name
 * up only among the permitted types, so a payload can load no class. Thread-safe.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class SealedRecords extends DefaultTypeResolverBuilder {
  static final String MEMBER = "@type";
  private static final int MAX_SHOWN_CHARS = 100;
  private static final int MAX_DEPTH = 16;

  private final Predicate<Class<?>> named;

  /** Names the interfaces that the predicate accepts. {@link OptionalNames} reads the others. */
  SealedRecords(Predicate<Class<?>> named) {
    // The overrides below replace the validator and the choice of types.
    super(
        BasicPolymorphicTypeValidator.builder().build(),
        DefaultTyping.OBJECT_AND_NON_CONCRETE,
        JsonTypeInfo.As.PROPERTY,
        JsonTypeInfo.Id.SIMPLE_NAME,
        MEMBER);
    this.named = named;
  }

  /**
   * Returns whether a type is a sealed interface of records and enums that has no mapping of its
   * own.
   */
  static boolean appliesTo(Class<?> type) {
    return type.isInterface()
        && type.isSealed()
        && leaves(type).allMatch(leaf -> leaf.isRecord() || leaf.isEnum())
        && Stream.of(Iterable.class, Map.class, JacksonSerializable.class)
            .noneMatch(special -> special.isAssignableFrom(type))
        && !hasAnnotations(type);
  }

  /** Returns whether the standard codec of a type writes names. */
  static boolean needsNames(Class<?> type) {
    return appliesTo(type) && !hasAllGetters(type);
  }

  static boolean hasEnums(Class<?> type) {
    return leaves(type).anyMatch(Class::isEnum);
  }

  /** Returns the other names that the codecs of a record's interfaces write, with the interface. */
  static Map<String, Class<?>> otherKinds(Class<?> record) {
    Map<String, Class<?>> kinds = new TreeMap<>();
    for (Class<?> parent : ClassUtil.findRawSuperTypes(record, null, false)) {
      if (needsNames(parent)) {
        leaves(parent).forEach(leaf -> kinds.putIfAbsent(leaf.getSimpleName(), parent));
      }
    }
    kinds.remove(record.getSimpleName());
    return kinds;
  }

  /** Returns the class of a container's innermost elements, or else the type's own class. */
  static Class<?> elementOf(JavaType type) {
    JavaType element = type;
    // A class can be a collection of itself.
    for (int depth = 0; isContainer(element) && depth < MAX_DEPTH; depth++) {
      element = element.getContentType();
    }
    return element.getRawClass();
  }

  /** The plain mapping writes the elements of an iterator or a stream whole. */
  private static boolean isContainer(JavaType type) {
    return type.getContentType() != null && !type.isIterationType();
  }

  /** Returns whether the interface's getters already write every component of its records. */
  private static boolean hasAllGetters(Class<?> type) {
    List<String> properties =
        Stream.of(type.getMethods())
            .filter(method -> method.getParameterCount() == 0)
            .map(Method::getName)
            .filter(name -> name.matches("(get|is)\\p{Lu}.*"))
            .map(name -> name.replaceFirst("get|is", ""))
            .toList();
    return !properties.isEmpty()
        && leaves(type)
            .filter(Class::isRecord)
            .flatMap(leaf -> Stream.of(leaf.getRecordComponents()))
            .allMatch(each -> properties.stream().anyMatch(each.getName()::equalsIgnoreCase));
  }

  private static Stream<Class<?>> leaves(Class<?> type) {
    return type.isSealed() && type.isInterface()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(SealedRecords::leaves)
        : Stream.of(type);
  }

  private static boolean hasAnnotations(Class<?> type) {
    return isAnnotated(type)
        || Stream.of(type.getDeclaredMethods()).anyMatch(SealedRecords::isAnnotated)
        || Stream.of(type.getInterfaces()).anyMatch(SealedRecords::hasAnnotations);
  }

  /** Returns whether an element has one of Jackson's annotations, or a bundle of them. */
  static boolean isAnnotated(AnnotatedElement element) {
    return Stream.of(element.getAnnotations())
        .map(Annotation::annotationType)
        .anyMatch(each ->
            each.isAnnotationPresent(JacksonAnnotation.class)
                || each.isAnnotationPresent(JacksonAnnotationsInside.class));
  }

  boolean names(Class<?> sealed) {
    return named.test(sealed);
  }

  @Override
  public boolean useForType(JavaType type) {
    return appliesTo(type.getRawClass());
  }

  @Override
  public @Nullable TypeSerializer buildTypeSerializer(
      SerializationContext context, JavaType type, Collection<NamedType> subtypes) {
    return names(type.getRawClass()) ? super.buildTypeSerializer(context, type, subtypes) : null;
  }

  @Override
  public @Nullable TypeDeserializer buildTypeDeserializer(
      DeserializationContext context, JavaType type, Collection<NamedType> subtypes) {
    return names(type.getRawClass()) ? super.buildTypeDeserializer(context, type, subtypes) : null;
  }

  TypeDeserializer readerOfNames(DeserializationContext context, JavaType sealed) {
    return super.buildTypeDeserializer(context, sealed, List.of());
  }

  @Override
  protected TypeIdResolver idResolver(
      DatabindContext context,
      JavaType type,
      PolymorphicTypeValidator validator,
      Collection<NamedType> subtypes,
      boolean writing,
      boolean reading) {
    return new Names(type);
  }

  /** A shared name fails only when it is used, because the codec may just read another format. */
  private static final class Names extends TypeIdResolverBase {
    private final JavaType sealed;
    private final Map<String, List<Class<?>>> records;

    Names(JavaType sealed) {
      super(sealed);
      this.sealed = sealed;
      records =
          leaves(sealed.getRawClass())
              .distinct()
              .collect(
                  Collectors.groupingBy(Class::getSimpleName, TreeMap::new, Collectors.toList()));
    }

    @Override
    public JsonTypeInfo.Id getMechanism() {
      return JsonTypeInfo.Id.SIMPLE_NAME;
    }

    @Override
    public String idFromValue(DatabindContext context, Object value) {
      Class<?> type =
          value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass();
      return named(type.getSimpleName()).getSimpleName();
    }

    @Override
    public String idFromValueAndType(DatabindContext context, Object value, Class<?> type) {
      return idFromValue(context, value);
    }

    @Override
    public JavaType typeFromId(DatabindContext context, String name) {
      return context.constructSpecializedType(sealed, named(name));
    }

    private Class<?> named(String name) {
      List<Class<?>> found = records.getOrDefault(name, List.of());
      if (found.size() == 1) {
        return found.getFirst();
      }
      String problem =
          found.isEmpty()
              ? "is unknown; "
                  + sealed.getRawClass().getSimpleName()
                  + " permits "
                  + records.keySet()
              : "is the name of "
                  + found.stream().map(Class::getName).toList()
                  + "; rename one, or use @JsonTypeInfo and @JsonTypeName";
      String shown = Printable.value(Printable.abridge(name, MAX_SHOWN_CHARS));
      throw InvalidTypeIdException.from(null, MEMBER + " " + shown + " " + problem, sealed, name);
    }
  }
}
