package io.blipmq.threads;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.spring.BlipAutoConfiguration;
import io.blipmq.spring.BlipListener;
import io.blipmq.threads.Program.Style;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Consumes with an annotated bean in an application context of its own. */
final class SpringReader {
  private SpringReader() {}

  record InTurn(Handler handler) {
    @BlipListener(topic = "${topic}", group = "${group}", maxRetries = 2, retryBackoff = "1ms")
    void on(Delivery delivery) throws InterruptedException {
      handler.handle(delivery);
    }
  }

  record Concurrent(Handler handler) {
    @BlipListener(
        topic = "${topic}",
        group = "${group}",
        maxRetries = 2,
        retryBackoff = "1ms",
        concurrency = Programs.CONCURRENCY)
    void on(Delivery delivery) throws InterruptedException {
      handler.handle(delivery);
    }
  }

  static Reader start(
      BlipMQ broker, String topic, String group, Style style, Handler handler, Scope scope) {
    var context = new AnnotationConfigApplicationContext();
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("program", Map.of("topic", topic, "group", group)));
    context.getBeanFactory().registerSingleton("broker", broker);
    context.register(BlipAutoConfiguration.class);
    Object bean = style.concurrency() == 1 ? new InTurn(handler) : new Concurrent(handler);
    context.registerBean("listener", Object.class, () -> bean);
    context.refresh();
    scope.atEnd(context::close);
    var ended = new CompletableFuture<Void>();
    return new Reader(
        () -> {
          context.getBeanFactory().destroyBean(bean);
          ended.complete(null);
        },
        ended);
  }
}
