package io.blipmq.spring;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.codec.Codec;
import io.blipmq.codecs.JacksonCodecs;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/**
 * Finds the methods with {@link BlipListener}, and lets them listen while the application runs. The
 * beans of one application are made by one thread at a time, or by several.
 */
final class BlipListeners implements BeanPostProcessor, SmartLifecycle {
  /** Beans are looked up late, because those that a post-processor needs are not processed. */
  private final BeanFactory beans;

  private final Environment environment;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("blipmq-listener-", 0).factory());
  private final List<ListenerMethod> methods = new ArrayList<>();
  private final List<RunningListener> running = new ArrayList<>();
  private boolean started;

  BlipListeners(BeanFactory beans, Environment environment) {
    this.beans = beans;
    this.environment = environment;
  }

  /** Returns the methods of a class that have the annotation. */
  static Map<Method, BlipListener> of(Class<?> type) {
    return MethodIntrospector.selectMethods(
        type,
        (MethodIntrospector.MetadataLookup<BlipListener>)
            method -> AnnotatedElementUtils.findMergedAnnotation(method, BlipListener.class));
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    of(AopUtils.getTargetClass(bean))
        .forEach((method, settings) ->
            add(
                new ListenerMethod(
                    bean,
                    AopUtils.selectInvocableMethod(method, bean.getClass()),
                    settings,
                    environment::resolveRequiredPlaceholders)));
    return bean;
  }

  private void add(ListenerMethod method) {
    synchronized (this) {
      methods.add(method);
      if (!started) {
        return;
      }
    }
    // Of a bean that is made when somebody needs it.
    start(method);
  }

  private void start(ListenerMethod method) {
    Codec<?> codec = method.codec(this::json);
    RunningListener listener =
        new RunningListener(
            method,
            beans.getBean(BlipMQ.class),
            consumer -> method.listen(consumer, threads, codec));
    synchronized (this) {
      if (!started) {
        return;
      }
      running.add(listener);
    }
    if (beans.getBean(BrokerConnection.class).outage().isPresent()) {
      listener.startInBackground();
    } else {
      listener.start();
    }
  }

  /** Returns a codec with the application's mapper, if it has one for JSON. */
  private Codec<Object> json(Type type) {
    if (!beans.getBean(ListenerProperties.class).useApplicationMapper()) {
      return Codec.json(type);
    }
    ObjectMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfUnique();
    mapper = mapper == null ? beans.getBeanProvider(ObjectMapper.class).getIfUnique() : mapper;
    return mapper != null && mapper.tokenStreamFactory() instanceof JsonFactory
        ? JacksonCodecs.of(mapper, "application/json", type)
        : Codec.json(type);
  }

  /** Returns why listeners that waited for the broker were refused. */
  synchronized List<String> failures() {
    return running.stream().flatMap(listener -> listener.failure().stream()).toList();
  }

  @Override
  public void start() {
    List<ListenerMethod> known;
    synchronized (this) {
      started = true;
      known = List.copyOf(methods);
    }
    known.forEach(this::start);
  }

  @Override
  public void stop() {
    CompletableFuture<?>[] ends;
    synchronized (this) {
      started = false;
      // All at once: none is to take more while another one finishes its work.
      ends =
          running.stream()
              .map(each -> CompletableFuture.runAsync(each::close, threads))
              .toArray(CompletableFuture<?>[]::new);
      running.clear();
    }
    // Without the lock, which a listener needs if it makes a bean.
    CompletableFuture.allOf(ends).join();
  }

  /** Does not wait itself, so that Spring's time limit holds for methods that hang. */
  @Override
  public void stop(Runnable stopped) {
    threads.execute(() -> {
      try {
        stop();
      } finally {
        stopped.run();
      }
    });
  }

  @Override
  public synchronized boolean isRunning() {
    return started;
  }
}
