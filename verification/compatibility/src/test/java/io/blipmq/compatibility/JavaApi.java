package io.blipmq.compatibility;

import static java.util.stream.Collectors.joining;

import java.io.File;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.Target;
import java.lang.module.ModuleFinder;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Describes the public Java API on the class path. A type is compatible, as source and as binary,
 * if it keeps all its facts and demands no further method of classes that implement it.
 */
final class JavaApi {
  private static final List<String> PACKAGES =
      List.of(
          "io.blipmq.api",
          "io.blipmq.api.codec",
          "io.blipmq.api.spi",
          "io.blipmq.codecs",
          "io.blipmq.connectors.bridge",
          "io.blipmq.connectors.webhook",
          "io.blipmq.junit",
          "io.blipmq.micrometer",
          "io.blipmq.opentelemetry",
          "io.blipmq.spring");
  private static final String DEMANDS = "demands ";
  private static final String EXTENSIBLE = "can be extended";

  private JavaApi() {}

  static List<Facts> describe() throws IOException, ClassNotFoundException {
    var all = new TreeMap<String, Facts>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      Path path = Path.of(entry);
      Set<String> names = classNames(path);
      for (String name : names) {
        Class<?> type = Class.forName(name, false, JavaApi.class.getClassLoader());
        if (isVisible(type)) {
          all.put(name, describe(type));
        }
      }
      if (!names.isEmpty()) {
        modules(path).forEach(module -> all.put(module.subject(), module));
      }
    }
    return List.copyOf(all.values());
  }

  /** Lists what stops programs of the release from compiling or linking. */
  static List<String> breaks(List<Facts> released, List<Facts> today) {
    List<String> breaks = new ArrayList<>();
    for (Facts old : released) {
      Set<String> offered = new TreeSet<>(old.lines());
      offered.removeIf(line -> line.startsWith(DEMANDS));
      breaks.addAll(Facts.lost(List.of(new Facts(old.subject(), offered)), today));
      if (offered.contains(EXTENSIBLE)) {
        today.stream()
            .filter(now -> now.subject().equals(old.subject()))
            .flatMap(now -> now.lines().stream())
            .filter(line -> line.startsWith(DEMANDS) && !old.lines().contains(line))
            .forEach(line -> breaks.add(old.subject() + " now " + line));
      }
    }
    return breaks;
  }

  static Facts describe(Class<?> type) {
    Set<String> facts = new TreeSet<>();
    facts.add("is " + kind(type) + variables(type.getTypeParameters()));
    addCases(type, facts);
    if (type.isAnnotation()) {
      Stream.ofNullable(type.getAnnotation(Target.class))
          .flatMap(target -> Stream.of(target.value()))
          .forEach(target -> facts.add("annotates " + target));
      Stream.ofNullable(type.getAnnotation(Retention.class))
          .forEach(retention -> facts.add("is kept for " + retention.value()));
    }
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (isVisible(constructor.getModifiers())) {
        String kind = Modifier.isAbstract(type.getModifiers()) ? "super" : "new";
        facts.add(access(constructor.getModifiers()) + signature(constructor, kind, constructor));
      }
    }
    List<Method> methods = new ArrayList<>();
    for (Class<?> owner : withSupertypes(type)) {
      Stream.concat(
              Stream.of(owner.getAnnotatedInterfaces()),
              Stream.ofNullable(owner.getAnnotatedSuperclass()))
          .map(AnnotatedType::getType)
          .filter(parent -> !(parent instanceof Class<?> plain) || isVisible(plain))
          .forEach(parent -> facts.add("extends " + name(parent)));
      if (owner.getName().startsWith("io.blipmq.")) {
        addFields(owner, facts);
        Stream.of(owner.getDeclaredMethods())
            .filter(method -> isVisible(method.getModifiers()) && !method.isSynthetic())
            .filter(method -> owner == type || !owner.isInterface() || !isStatic(method))
            .forEach(methods::add);
      }
    }
    facts.remove("extends Object");
    addMethods(type, methods, facts);
    return new Facts(type.getName(), facts);
  }

  /** Patterns and switches name all components, constants or cases, so each list is one fact. */
  private static void addCases(Class<?> type, Set<String> facts) {
    if (type.isRecord()) {
      facts.add(
          "components ("
              + list(
                  type.getRecordComponents(),
                  part -> name(part.getGenericType()) + " " + part.getName())
              + ")");
    } else if (type.isEnum()) {
      facts.add("constants " + list(type.getEnumConstants(), one -> ((Enum<?>) one).name()));
    } else if (type.isSealed()
        && Stream.of(type.getPermittedSubclasses()).allMatch(JavaApi::isVisible)) {
      facts.add(
          Stream.of(type.getPermittedSubclasses())
              .map(JavaApi::name)
              .sorted()
              .collect(joining(", ", "cases ", "")));
    }
  }

  private static void addFields(Class<?> owner, Set<String> facts) {
    for (Field field : owner.getDeclaredFields()) {
      int modifiers = field.getModifiers();
      if (isVisible(modifiers)) {
        String text = name(field.getGenericType()) + " " + field.getName();
        facts.add(access(modifiers) + "field " + text);
        if (!Modifier.isFinal(modifiers)) {
          facts.add("assignable " + text);
        }
      }
    }
  }

  /** An overridden declaration counts too: old class files link against its return type. */
  private static void addMethods(Class<?> type, List<Method> methods, Set<String> facts) {
    boolean extensible = isExtensible(type);
    for (Method method : methods) {
      String name = name(method.getGenericReturnType()) + " " + method.getName();
      Method called = mostSpecific(method, methods);
      String signature = signature(method, name, called);
      facts.add(access(method.getModifiers()) + signature);
      if (extensible && !type.isInterface() && !isStatic(method) && !isFinal(called)) {
        facts.add("overridable " + signature);
      }
    }
    if (extensible) {
      facts.add(EXTENSIBLE);
      List<Method> all = Stream.concat(methods.stream(), Stream.of(type.getMethods())).toList();
      List<String> demands =
          all.stream()
              .filter(method -> !method.isSynthetic() && mostSpecific(method, all).equals(method))
              .filter(method -> Modifier.isAbstract(method.getModifiers()))
              .filter(method -> method.getDefaultValue() == null)
              .map(method ->
                  signature(
                      method, name(method.getGenericReturnType()) + " " + method.getName(), method))
              .distinct()
              .toList();
      demands.forEach(demand -> facts.add(DEMANDS + demand));
      if (type.isInterface() && demands.size() == 1) {
        facts.add("can be a lambda");
      }
    }
  }

  private static Method mostSpecific(Method method, List<Method> all) {
    Method best = method;
    for (Method other : all) {
      if (!other.isSynthetic()
          && other.getName().equals(method.getName())
          && List.of(other.getParameterTypes()).equals(List.of(method.getParameterTypes()))
          && best.getDeclaringClass().isAssignableFrom(other.getDeclaringClass())) {
        best = other;
      }
    }
    return best;
  }

  /** Callers must catch exactly the checked exceptions of the declaration that they call. */
  private static String signature(Executable declared, String name, Executable called) {
    String parameters = list(declared.getGenericParameterTypes(), JavaApi::name);
    if (declared.isVarArgs()) {
      parameters = parameters.replaceFirst("\\[]$", "...");
    }
    String checked =
        Stream.of(called.getExceptionTypes())
            .filter(thrown -> !RuntimeException.class.isAssignableFrom(thrown))
            .map(JavaApi::name)
            .sorted()
            .collect(joining(", "));
    return (variables(declared.getTypeParameters()) + " " + name).strip()
        + ("(" + parameters + ")")
        + (checked.isEmpty() ? "" : " throws " + checked);
  }

  private static String variables(TypeVariable<?>[] variables) {
    String text = list(variables, one -> one + " extends " + list(one.getBounds(), JavaApi::name));
    return text.isEmpty() ? "" : " <" + text.replace(" extends Object", "") + ">";
  }

  private static <T> String list(T[] elements, Function<T, String> text) {
    return Stream.of(elements).map(text).collect(joining(", "));
  }

  private static String name(Type type) {
    return type.getTypeName().replaceAll("(java\\.lang|io\\.blipmq\\.api)\\.(?=[A-Z])", "");
  }

  private static String kind(Class<?> type) {
    if (type.isInterface()) {
      return type.isAnnotation() ? "annotation" : "interface";
    }
    return type.isMemberClass() && !Modifier.isStatic(type.getModifiers())
        ? "inner class"
        : "class";
  }

  private static String access(int modifiers) {
    return (Modifier.isProtected(modifiers) ? "protected " : "")
        + (Modifier.isStatic(modifiers) ? "static " : "");
  }

  private static Set<Class<?>> withSupertypes(Class<?> type) {
    Set<Class<?>> all = new LinkedHashSet<>(List.of(type));
    Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
        .forEach(parent -> all.addAll(withSupertypes(parent)));
    return all;
  }

  private static boolean isExtensible(Class<?> type) {
    return !type.isSealed()
        && !Modifier.isFinal(type.getModifiers())
        && (type.isInterface()
            || Stream.of(type.getDeclaredConstructors())
                .anyMatch(constructor -> isVisible(constructor.getModifiers())));
  }

  private static boolean isStatic(Method method) {
    return Modifier.isStatic(method.getModifiers());
  }

  private static boolean isFinal(Method method) {
    return Modifier.isFinal(method.getModifiers());
  }

  private static boolean isVisible(Class<?> type) {
    Class<?> outer = type.getEnclosingClass();
    return isVisible(type.getModifiers()) && (outer == null || isVisible(outer));
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static List<Facts> modules(Path entry) {
    List<Facts> modules = new ArrayList<>();
    for (var module : ModuleFinder.of(entry).findAll()) {
      Set<String> facts = new TreeSet<>();
      module.descriptor().exports().stream()
          .filter(export -> !export.isQualified() && PACKAGES.contains(export.source()))
          .forEach(export -> facts.add("exports " + export.source()));
      if (!facts.isEmpty()) {
        modules.add(new Facts("module " + module.descriptor().name(), facts));
      }
    }
    return modules;
  }

  private static Set<String> classNames(Path entry) throws IOException {
    if (!Files.isRegularFile(entry)) {
      return classNamesBelow(entry);
    }
    try (FileSystem jar = FileSystems.newFileSystem(entry)) {
      return classNamesBelow(jar.getPath("/"));
    }
  }

  private static Set<String> classNamesBelow(Path root) throws IOException {
    Set<String> names = new TreeSet<>();
    for (String name : PACKAGES) {
      Path folder = root.resolve(name.replace('.', '/'));
      if (Files.isDirectory(folder)) {
        try (var files = Files.newDirectoryStream(folder, "*.class")) {
          files.forEach(file ->
              names.add(name + "." + String.valueOf(file.getFileName()).replace(".class", "")));
        }
      }
    }
    return names;
  }
}
