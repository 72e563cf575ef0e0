package io.blipmq.opentelemetry;

import io.blipmq.api.Confirmation;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.Topic;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates spans for publishing and handling messages, and propagates their context in message
 * headers, using the propagator of the given {@code OpenTelemetry} instance. Instances are
 * immutable and thread-safe.
 *
 * <pre>{@code
 * BlipTracing tracing = BlipTracing.of(GlobalOpenTelemetry.get());
 * tracing.publish(blip.topic("orders"), Message.of("one pair of shoes"));
 * consumer.listen(executor, tracing.listener("billing", order -> bill(order)));
 * }</pre>
 */
public final class BlipTracing {
  private static final String SCOPE = "io.blipmq";
  private static final String SYSTEM = "blipmq";

  private final Tracer tracer;
  private final TextMapPropagator propagator;
  private final Attributes server;

  private BlipTracing(Tracer tracer, TextMapPropagator propagator, Attributes server) {
    this.tracer = tracer;
    this.propagator = propagator;
    this.server = server;
  }

  /** Returns an instance that uses the tracer and propagator of the given {@code OpenTelemetry}. */
  public static BlipTracing of(OpenTelemetry telemetry) {
    return new BlipTracing(
        telemetry.getTracer(SCOPE),
        telemetry.getPropagators().getTextMapPropagator(),
        Attributes.empty());
  }

  /**
   * Returns a copy whose spans name the broker in {@code server.address} and {@code server.port}.
   */
  public BlipTracing withServer(String host, int port) {
    return new BlipTracing(
        tracer,
        propagator,
        Attributes.builder().put("server.address", host).put("server.port", port).build());
  }

  /**
   * Publishes a message in a new span, which ends when the message is confirmed or refused. The
   * message carries the span's context, so that its consumer can continue the trace.
   */
  public CompletableFuture<Confirmation> publish(Topic topic, Message message) {
    Span span =
        builder("send", topic.name(), SpanKind.PRODUCER, message)
            .setAttribute("messaging.operation.type", "send")
            .startSpan();
    CompletableFuture<Confirmation> confirmed;
    try {
      confirmed = topic.publishAsync(with(Context.current().with(span), message));
    } catch (RuntimeException e) {
      end(span, e);
      throw e;
    }
    var ignored =
        confirmed.whenComplete((confirmation, thrown) -> {
          if (confirmation != null && confirmation.offset() != Confirmation.UNKNOWN_OFFSET) {
            span.setAllAttributes(place(confirmation.partition(), confirmation.offset()));
          }
          end(span, thrown);
        });
    return confirmed;
  }

  /**
   * Returns a copy of a message with the trace context in its headers. Use this if you do not
   * publish through {@link #publish}.
   */
  public Message with(Context context, Message message) {
    Message.Builder builder = message.toBuilder();
    propagator.inject(
        context,
        builder,
        (carrier, name, value) -> {
          if (carrier != null) {
            carrier.header(name, value);
          }
        });
    return builder.build();
  }

  /**
   * Wraps a listener so that each call runs in a new span that continues the publisher's trace. The
   * span is current while the listener runs.
   *
   * @param group the name of the consumer group, or an empty string if there is none
   */
  public DeliveryListener listener(String group, DeliveryListener listener) {
    return delivery -> {
      Context publisher =
          propagator.extract(Context.current(), delivery.headers(), HeadersGetter.INSTANCE);
      Span span = process(group, delivery, publisher);
      Scope current = publisher.with(span).makeCurrent();
      try {
        listener.handle(delivery);
        end(span, null);
      } catch (Throwable e) {
        end(span, e);
        throw e;
      } finally {
        current.close();
      }
    };
  }

  private Span process(String group, Delivery delivery, Context publisher) {
    SpanBuilder span =
        builder("process", delivery.topic(), SpanKind.CONSUMER, delivery.message())
            .setParent(publisher)
            .setAttribute("messaging.operation.type", "process")
            .setAllAttributes(place(delivery.partition(), delivery.offset()));
    Context creation =
        propagator.extract(Context.root(), delivery.headers(), HeadersGetter.INSTANCE);
    // addLink ignores the invalid context of a message without a trace.
    span.addLink(Span.fromContext(creation).getSpanContext());
    if (!group.isEmpty()) {
      span.setAttribute("messaging.consumer.group.name", group);
    }
    return span.startSpan();
  }

  /** Offsets are per partition, so the message id includes the partition unless it is 0. */
  private static Attributes place(int partition, long offset) {
    return Attributes.builder()
        .put("messaging.destination.partition.id", Integer.toString(partition))
        .put(
            "messaging.message.id",
            partition == 0 ? Long.toString(offset) : partition + ":" + offset)
        .build();
  }

  private SpanBuilder builder(String operation, String topic, SpanKind kind, Message message) {
    return tracer
        .spanBuilder(operation + " " + topic)
        .setSpanKind(kind)
        .setAllAttributes(server)
        .setAttribute("messaging.system", SYSTEM)
        .setAttribute("messaging.operation.name", operation)
        .setAttribute("messaging.destination.name", topic)
        .setAttribute("messaging.message.body.size", message.size());
  }

  private static void end(Span span, @Nullable Throwable thrown) {
    if (thrown != null) {
      span.recordException(thrown);
      span.setAttribute("error.type", thrown.getClass().getName());
      span.setStatus(StatusCode.ERROR);
    }
    span.end();
  }

  private enum HeadersGetter implements TextMapGetter<Headers> {
    INSTANCE;

    // Deprecated since OpenTelemetry 1.68, but older propagators need it.
    @Override
    @SuppressWarnings("deprecation")
    public Iterable<String> keys(Headers headers) {
      return IntStream.range(0, headers.size()).mapToObj(headers::name).toList();
    }

    @Override
    public @Nullable String get(@Nullable Headers headers, String name) {
      return headers == null ? null : headers.getOrNull(name);
    }
  }
}
