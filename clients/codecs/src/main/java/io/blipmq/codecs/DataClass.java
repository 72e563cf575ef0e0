package io.blipmq.codecs;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The primary constructor of a Kotlin data class, found without Kotlin's libraries. The compiler
 * gives such a class a field and a {@code componentN} method for each parameter, in their order.
 */
record DataClass(Constructor<?> constructor, List<Field> fields) {
  private static final String MARKER = "kotlin.jvm.internal.DefaultConstructorMarker";

  static boolean isKotlin(Class<?> type) {
    return Arrays.stream(type.getDeclaredAnnotations())
        .anyMatch(each -> each.annotationType().getName().equals("kotlin.Metadata"));
  }

  /**
   * Returns empty for other classes, and for a data class that setters can fill or whose default
   * values are in a constructor without parameters.
   */
  static Optional<DataClass> of(Class<?> type) {
    if (!isKotlin(type) || type.isRecord()) {
      return Optional.empty();
    }
    List<Field> fields =
        Arrays.stream(type.getDeclaredFields())
            .filter(field -> !Modifier.isStatic(field.getModifiers()) && !field.isSynthetic())
            .limit(countMethods(type, "component[0-9]+"))
            .toList();
    boolean mutable = fields.stream().noneMatch(field -> Modifier.isFinal(field.getModifiers()));
    if (countMethods(type, "copy") == 0 || fields.isEmpty()) {
      return Optional.empty();
    }
    boolean needsArguments = constructor(type, List.of()).isEmpty();
    return constructor(type, typeNames(fields))
        .map(found -> new DataClass(found, fields))
        .filter(found -> needsArguments || (!mutable && found.withDefaults().isPresent()));
  }

  /** The compiler adds a suffix to a method that is internal or uses a value class. */
  private static long countMethods(Class<?> type, String name) {
    return Arrays.stream(type.getDeclaredMethods())
        .filter(method -> !method.isSynthetic() && method.getName().matches(name + "([-$].*)?"))
        .count();
  }

  private static List<String> typeNames(List<Field> fields) {
    return fields.stream().map(field -> field.getType().getName()).toList();
  }

  private static Optional<Constructor<?>> constructor(Class<?> type, List<String> parameters) {
    return Arrays.stream(type.getDeclaredConstructors())
        .filter(each ->
            Arrays.stream(each.getParameterTypes()).map(Class::getName).toList().equals(parameters))
        .findFirst();
  }

  /**
   * Returns the constructor that fills in default values, if the class has any. After the usual
   * parameters, it takes {@link #masks} integers with a bit for each missing one, and a null.
   */
  Optional<Constructor<?>> withDefaults() {
    List<String> parameters = new ArrayList<>(typeNames(fields));
    parameters.addAll(Collections.nCopies(masks(), "int"));
    parameters.add(MARKER);
    return constructor(constructor.getDeclaringClass(), parameters);
  }

  int masks() {
    return Math.ceilDiv(fields.size(), Integer.SIZE);
  }
}
