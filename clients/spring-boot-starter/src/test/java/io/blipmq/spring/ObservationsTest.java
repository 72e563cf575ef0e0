package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.Topic;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Publishes and listener calls as timers and as parts of a trace. */
final class ObservationsTest {
  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(BlipAutoConfiguration.class))
          .withPropertyValues("blipmq.url=mem:");

  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

  /** Passes the publisher's observation name on in a header, as a tracer passes its ids. */
  private static final class Propagation implements ObservationHandler<Observation.Context> {
    @Override
    public boolean supportsContext(Observation.Context context) {
      return true;
    }

    @Override
    public void onStart(Observation.Context context) {
      if (context instanceof SenderContext<?> sender) {
        inject(sender);
      } else if (context instanceof ReceiverContext<?> receiver) {
        context.put("parent", extract(receiver));
      }
    }

    private static <C> void inject(SenderContext<C> sender) {
      ObservationView parent = sender.getParentObservation();
      String name = parent == null ? "none" : String.valueOf(parent.getContextView().getName());
      sender.getSetter().set(sender.getCarrier(), "parent", name);
    }

    private static <C> String extract(ReceiverContext<C> receiver) {
      C carrier = Objects.requireNonNull(receiver.getCarrier());
      return String.valueOf(receiver.getGetter().get(carrier, "parent"));
    }
  }

  private ApplicationContextRunner withRegistry() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(DefaultMeterObservationHandler.builder(meters).build())
        .observationHandler(new Propagation());
    return application.withBean(ObservationRegistry.class, () -> registry).withBean(Billing.class);
  }

  record Billing(ObservationRegistry registry) {
    static final String FAILS = "fails";

    @BlipListener(topic = "orders/+", group = "billing", reply = true, maxRetries = 0)
    String bill(String order) {
      if (order.equals(FAILS)) {
        throw new IllegalStateException(order);
      }
      Observation current = registry.getCurrentObservation();
      return current == null ? "unobserved" : current.getContext().getRequired("parent");
    }
  }

  private static Delivery request(ApplicationContext context) throws InterruptedException {
    try (Requester requester = context.getBean(BlipMQ.class).requester()) {
      return requester.request("orders/eu", Message.of("hat"), Duration.ofSeconds(30));
    }
  }

  private long count(String name, String... tags) {
    return meters.find(name).tags(tags).timers().stream().mapToLong(Timer::count).sum();
  }

  @Test
  void theTraceGoesFromThePublisherThroughTheListenerToItsReply() {
    withRegistry()
        .withPropertyValues("blipmq.observation.enabled=true")
        .run(context ->
            Observation.createNotStarted("checkout", context.getBean(ObservationRegistry.class))
                .observeChecked(() -> {
                  Delivery reply = request(context);
                  assertThat(reply.text()).isEqualTo("checkout");
                  assertThat(reply.headers().getOrNull("parent")).isEqualTo("blipmq.listener");
                }));
  }

  @Test
  void everyKindOfPublishAndEachCallIsTimedWithItsOutcome() {
    withRegistry()
        .withPropertyValues("blipmq.observation.enabled=true")
        .run(context -> {
          Topic orders = context.getBean(BlipMQ.class).topic("orders/eu");
          Message hat = Message.of("hat");
          orders.publish(Billing.FAILS);
          orders.tryPublish(hat);
          orders.publishAsync(hat).get();
          orders.tryPublishAsync(hat).get();
          orders.publishBatch(List.of(hat, hat)).get();
          assertThatThrownBy(() -> orders.publishBatch(List.of()))
              .isInstanceOf(BlipException.class);

          await()
              .untilAsserted(() -> {
                assertThat(count("blipmq.publish", "error", "none")).isEqualTo(5);
                assertThat(count("blipmq.publish", "error", "InvalidRequest")).isOne();
                assertThat(count("blipmq.listener", "error", "IllegalStateException")).isOne();
                assertThat(count("blipmq.listener", "blipmq.listener", "Billing.bill"))
                    .isEqualTo(6);
              });
        });
  }

  @Test
  void aFailureIsLoggedOnceInsideItsTrace() {
    withRegistry()
        .withPropertyValues("blipmq.observation.enabled=true")
        .run(context -> {
          ObservationRegistry registry = context.getBean(ObservationRegistry.class);
          try (CapturedLog log =
              new CapturedLog(() -> registry.getCurrentObservation() == null ? "" : "traced ")) {
            context.getBean(BlipMQ.class).topic("orders/eu").publish(Billing.FAILS);
            request(context);
            assertThat(log.lines())
                .singleElement()
                .asString()
                .startsWith("traced event=listener_failed");
          }
        });
  }

  @Test
  void nothingIsObservedByDefault() {
    withRegistry()
        .run(context -> {
          assertThat(request(context).text()).isEqualTo("unobserved");
          assertThat(meters.getMeters()).isEmpty();
        });
  }

  /** Otherwise a new default method of the API would bypass the broker's own version. */
  @Test
  void theWrappersForwardEveryMethodThatABrokerImplements() {
    try (BlipMQ broker = BlipMQ.open()) {
      assertThat(overridden(ObservedBroker.class, BlipMQ.class))
          .containsAll(overridden(broker.getClass(), BlipMQ.class));
      assertThat(overridden(ObservedTopic.class, Topic.class))
          .containsAll(overridden(broker.topic("t").getClass(), Topic.class));
    }
  }

  private static List<String> overridden(Class<?> type, Class<?> api) {
    return Arrays.stream(type.getDeclaredMethods())
        .filter(method -> ClassUtils.hasMethod(api, method) && !method.isBridge())
        .map(method -> method.getName() + Arrays.toString(method.getParameterTypes()))
        .toList();
  }
}
