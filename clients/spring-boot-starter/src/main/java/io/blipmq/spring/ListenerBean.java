package io.blipmq.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * A bean with listener methods. Immutable.
 *
 * <p>Listeners usually belong to one instance and end with it. A <i>replaceable</i> bean is one
 * that Spring creates again on demand: it has the refresh scope, or is a prototype behind a scoped
 * proxy. Its listeners belong to its name and call the current instance, so they miss no message
 * while one instance replaces another.
 *
 * @param key identifies the owner of the listeners; see {@link #key}
 * @param receiver returns the object on which to call a method
 */
record ListenerBean(Object key, List<ListenerMethod> methods, Function<Method, Object> receiver) {
  private static final String REFRESH_SCOPE = "refresh";

  /** Returns empty for a scoped proxy whose instances listen for themselves. */
  static Optional<ListenerBean> of(
      ConfigurableListableBeanFactory beans,
      String name,
      Object bean,
      List<ListenerMethod> methods) {
    String target = bean instanceof ScopedObject ? ScopedProxyUtils.getTargetBeanName(name) : name;
    if (isReplaceable(beans, target)) {
      return Optional.of(new ListenerBean(target, methods, each -> current(beans, target, each)));
    }
    if (bean instanceof ScopedObject) {
      return Optional.empty();
    }
    methods.forEach(each -> each.checkCallableOn(bean));
    return Optional.of(new ListenerBean(key(bean), methods, each -> exposed(beans, name, bean)));
  }

  /** Returns the same key for an instance and its proxies. */
  static Object key(Object bean) {
    Object target = AopProxyUtils.getSingletonTarget(bean);
    return target == null ? new Identity(bean) : key(target);
  }

  static boolean isRefreshable(ConfigurableListableBeanFactory beans, String name) {
    return REFRESH_SCOPE.equals(scope(beans, name));
  }

  private static boolean isReplaceable(ConfigurableListableBeanFactory beans, String name) {
    return isRefreshable(beans, name)
        || (ScopedProxyUtils.isScopedTarget(name)
            && ConfigurableBeanFactory.SCOPE_PROTOTYPE.equals(scope(beans, name)));
  }

  private static @Nullable String scope(ConfigurableListableBeanFactory beans, String name) {
    return beans.containsBeanDefinition(name) ? beans.getBeanDefinition(name).getScope() : null;
  }

  /** Prefers the scoped proxy, which makes a refresh wait for the calls that are running. */
  private static Object current(ConfigurableListableBeanFactory beans, String name, Method method) {
    if (ScopedProxyUtils.isScopedTarget(name) && !Modifier.isPrivate(method.getModifiers())) {
      Object proxy = beans.getBean(ScopedProxyUtils.getOriginalBeanName(name));
      if (method.getDeclaringClass().isInstance(proxy)) {
        return proxy;
      }
    }
    return beans.getBean(name);
  }

  /**
   * Returns the bean as the application sees it. In a dependency cycle, post-processors get the
   * bare instance instead of its proxy, and calling that would skip {@code @Transactional}.
   */
  private static Object exposed(ConfigurableListableBeanFactory beans, String name, Object bean) {
    Object singleton = beans.containsSingleton(name) ? beans.getSingleton(name) : null;
    return singleton != null && key(singleton).equals(key(bean)) ? singleton : bean;
  }

  /** Returns whether both beans have the same methods, with the same settings. */
  boolean subscribesLike(ListenerBean other) {
    return settings().equals(other.settings());
  }

  private Set<List<String>> settings() {
    return methods.stream().map(ListenerMethod::resolvedSettings).collect(Collectors.toSet());
  }

  /** Compares beans by identity, because they may override {@code equals}. */
  private record Identity(Object bean) {
    @Override
    @SuppressWarnings("ReferenceEquality") // identity is the purpose
    public boolean equals(@Nullable Object other) {
      return other instanceof Identity identity && identity.bean == bean;
    }

    @Override
    public int hashCode() {
      return System.identityHashCode(bean);
    }
  }
}
