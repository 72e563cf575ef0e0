package io.blipmq.spring;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * Creates the Micrometer observations of publishes and listener calls. Tracing handlers carry their
 * context in message headers. Thread-safe.
 *
 * <p>Low-cardinality keys become the tags of timers, so they hold only names from the program's
 * annotations. A message's topic is a high-cardinality key: there may be one topic per device.
 */
final class Observations {
  private static final String SYSTEM = "blipmq";

  private final boolean enabled;

  /** Looked up late, because the registry's handlers may depend on meters of the broker. */
  private final SingletonSupplier<ObservationRegistry> registry;

  Observations(boolean enabled, Supplier<ObservationRegistry> registry) {
    this.enabled = enabled;
    this.registry = SingletonSupplier.of(registry);
  }

  /** Returns a broker whose publishes are observed, or the same one if observations are off. */
  BlipMQ observe(BlipMQ broker) {
    return enabled ? new ObservedBroker(broker, this) : broker;
  }

  /** Runs a listener call in an observation that continues the publisher's trace. */
  void process(
      ListenerMethod method, Delivery delivery, Observation.CheckedRunnable<Exception> call)
      throws Exception {
    if (!enabled) {
      call.run();
      return;
    }
    var context = new ReceiverContext<Delivery>((from, name) -> from.headers().getOrNull(name));
    context.setCarrier(delivery);
    context.setRemoteServiceName(SYSTEM);
    create("blipmq.listener", "process", delivery.topic(), context)
        .contextualName("process " + method.topic())
        .lowCardinalityKeyValue("blipmq.listener", method.name())
        .lowCardinalityKeyValue(
            "messaging.consumer.group.name", method.subscription().group().orElse("none"))
        .highCardinalityKeyValue("messaging.message.id", messageId(delivery))
        .observeChecked(call);
  }

  private static String messageId(Delivery delivery) {
    return (delivery.partition() == 0 ? "" : delivery.partition() + ":") + delivery.offset();
  }

  /** Starts the observation of a publish. The caller stops it. */
  Send send(String topic) {
    Map<String, String> headers = new LinkedHashMap<>();
    var context =
        new SenderContext<Map<String, String>>((to, name, value) -> headers.put(name, value));
    context.setCarrier(headers);
    context.setRemoteServiceName(SYSTEM);
    return new Send(
        create("blipmq.publish", "send", topic, context).contextualName("send " + topic).start(),
        headers);
  }

  private Observation create(
      String name, String operation, String topic, Observation.Context context) {
    return Observation.createNotStarted(name, () -> context, registry.obtain())
        .lowCardinalityKeyValue("messaging.system", SYSTEM)
        .lowCardinalityKeyValue("messaging.operation.name", operation)
        .highCardinalityKeyValue("messaging.destination.name", topic);
  }

  /** A publish in progress, and the headers that carry its trace. */
  record Send(Observation observation, Map<String, String> headers) {
    Message traced(Message message) {
      if (headers.isEmpty()) {
        return message;
      }
      Message.Builder builder = message.toBuilder();
      headers.forEach(builder::header);
      return builder.build();
    }

    void stop(@Nullable Throwable failure) {
      if (failure != null) {
        observation.error(failure);
      }
      observation.stop();
    }
  }
}
