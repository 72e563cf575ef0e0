package io.blipmq.api.internal;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.function.Function;

/**
 * Finds service providers, including BlipMQ's own when their declarations are missing. Stateless.
 *
 * <p>By default, tools that pack a program into a single jar keep only one of the files that have
 * the same name in {@code META-INF/services}. So BlipMQ's providers are also looked up by name.
 */
public final class Providers {
  private Providers() {}

  /**
   * Returns the first answer that a provider gives.
   *
   * @param builtIn the class names of providers to ask after the declared ones, if they are present
   */
  public static <P, A> Optional<A> first(
      Class<P> service, List<String> builtIn, Function<P, Optional<A>> question) {
    Set<String> asked = new HashSet<>();
    for (P provider : ServiceLoader.load(service, service.getClassLoader())) {
      asked.add(provider.getClass().getName());
      Optional<A> answer = question.apply(provider);
      if (answer.isPresent()) {
        return answer;
      }
    }
    for (String name : builtIn) {
      Optional<A> answer =
          asked.contains(name) ? Optional.empty() : create(service, name).flatMap(question);
      if (answer.isPresent()) {
        return answer;
      }
    }
    return Optional.empty();
  }

  private static <P> Optional<P> create(Class<P> service, String name) {
    try {
      Class<?> type = Class.forName(name, false, service.getClassLoader());
      return Optional.of(type.asSubclass(service).getConstructor().newInstance());
    } catch (ClassNotFoundException absent) {
      return Optional.empty();
    } catch (ReflectiveOperationException e) {
      throw new ServiceConfigurationError("cannot create " + name, e);
    }
  }
}
