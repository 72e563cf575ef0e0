package io.blipmq.spring;

import io.blipmq.api.BadPayloadPolicy;
import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TypedConsumer;
import io.blipmq.api.Units;
import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.Format;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * A method that handles messages, with the settings of its annotation. Immutable.
 *
 * <p>It logs as Spring does, which has an output even in an application without SLF4J.
 */
final class ListenerMethod {
  private static final Log LOG = LogFactory.getLog(ListenerMethod.class);

  private final Object bean;
  private final Method method;
  private final String topic;
  private final SubscribeOptions subscription;
  private final ListenOptions options;

  /**
   * Reads the annotation.
   *
   * @throws IllegalStateException if the method or one of its settings is wrong
   */
  ListenerMethod(
      Object bean, Method method, BlipListener settings, UnaryOperator<String> placeholders) {
    if (method.getParameterCount() != 1) {
      throw new IllegalStateException(
          method + " has " + method.getParameterCount() + " parameters; a @BlipListener has one");
    }
    method.setAccessible(true);
    this.bean = bean;
    this.method = method;
    try {
      topic = TopicName.checkPattern(placeholders.apply(settings.topic()));
      subscription = subscription(settings, placeholders);
      options = ListenOptions.concurrent(settings.concurrency());
    } catch (BlipException | IllegalArgumentException e) {
      throw new IllegalStateException("@BlipListener " + name() + ": " + e.getMessage(), e);
    }
  }

  String name() {
    return method.getDeclaringClass().getSimpleName() + "." + method.getName();
  }

  String topic() {
    return topic;
  }

  SubscribeOptions subscription() {
    return subscription;
  }

  private static SubscribeOptions subscription(
      BlipListener settings, UnaryOperator<String> placeholders) {
    String group = placeholders.apply(settings.group());
    SubscribeOptions options =
        (group.isEmpty() ? SubscribeOptions.unnamed() : SubscribeOptions.group(group))
            .withFilter(placeholders.apply(settings.filter()))
            .withPriority(
                Arrays.stream(settings.priority()).map(placeholders).toArray(String[]::new));
    if (settings.maxRetries() >= 0) {
      options = options.withMaxRetries(settings.maxRetries());
    }
    if (settings.prefetch() == 0 || settings.prefetch() < -1) {
      throw new IllegalArgumentException("prefetch is " + settings.prefetch() + "; use 1 or more");
    }
    if (settings.prefetch() > 0) {
      options = options.withPrefetch(settings.prefetch());
    }
    Function<String, Optional<Duration>> duration =
        text ->
            Optional.of(placeholders.apply(text)).filter(t -> !t.isEmpty()).map(Units::duration);
    options =
        duration.apply(settings.retryBackoff()).map(options::withRetryBackoff).orElse(options);
    options = duration.apply(settings.ackDeadline()).map(options::withAckDeadline).orElse(options);
    return duration
        .apply(settings.maxProcessingTime())
        .map(options::withMaxProcessingTime)
        .orElse(options);
  }

  /**
   * Returns the codec for the method's parameter.
   *
   * @param json gives the codec for a class of the application
   */
  Codec<?> codec(Function<Type, Codec<Object>> json) {
    Class<?> payload = method.getParameterTypes()[0];
    if (payload == String.class) {
      return Codec.string();
    }
    return payload == byte[].class || payload == Delivery.class || payload == Message.class
        ? Codec.bytes()
        : json.apply(method.getGenericParameterTypes()[0]);
  }

  /** Calls the method for each delivery of a consumer. */
  Listening listen(Consumer consumer, Executor threads, Codec<?> codec) {
    Class<?> payload = method.getParameterTypes()[0];
    ListenOptions logging = options.withFailures(this::failed);
    if (payload == Delivery.class || payload == Message.class) {
      return consumer.listen(
          threads,
          logging,
          delivery -> call(payload == Delivery.class ? delivery : delivery.message()));
    }
    return TypedConsumer.of(consumer, Format.of(codec))
        .onBadPayload(this::unreadable)
        .listen(threads, logging, delivery -> call(delivery.value()));
  }

  // What the application throws is what the listener fails with, and what a dead letter shows.
  private void call(Object argument) throws Exception {
    try {
      AsyncResults.await(method.invoke(bean, argument));
    } catch (InvocationTargetException | ExecutionException e) {
      switch (e.getCause()) {
        case Exception thrown -> throw thrown;
        case Error thrown -> throw thrown;
        case null, default -> throw e;
      }
    }
  }

  private void failed(Delivery delivery, Throwable thrown) {
    LOG.warn("event=listener_failed " + place(delivery) + " attempt=" + delivery.attempt(), thrown);
  }

  private Optional<Settlement> unreadable(BlipException.BadPayload bad, Delivery delivery) {
    LOG.warn("event=payload_unreadable " + place(delivery), bad);
    return BadPayloadPolicy.deadLetter().settlement(bad, delivery);
  }

  private String place(Delivery delivery) {
    return "method=" + name() + " topic=" + delivery.topic() + " offset=" + delivery.offset();
  }
}
