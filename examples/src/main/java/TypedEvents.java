// Events as records in a compact, compressed format, which consumers detect by themselves.

import io.blipmq.api.*;
import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.Compression;
import io.blipmq.api.codec.Format;

/** The events of an order. Add new types at the end. */
sealed interface OrderEvent permits Placed, Shipped {
  String customer();
}

record Placed(String customer, List<String> items) implements OrderEvent {}

record Shipped(String customer, String carrier) implements OrderEvent {}

void main(String[] args) throws InterruptedException {
  Format<OrderEvent> format = Format.of(Codec.binary(OrderEvent.class)).with(Compression.zstd(6));

  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
    TypedTopic<OrderEvent> events = blip.topic("shop/events", format).keyedBy(OrderEvent::customer);
    try (TypedConsumer<OrderEvent> audit =
        events.subscribe("audit").onBadPayload(BadPayloadPolicy.deadLetter())) {
      events.publish(new Placed("ann", Collections.nCopies(1_000, "a pair of shoes")));
      events.with().publish(new Shipped("ann", "post")); // this one without compression
      blip.topic("shop/events").publish("this is no event");
      events.publish(new Placed("bob", List.of("hat")));

      for (int i = 0; i < 3; i++) {
        TypedDelivery<OrderEvent> delivery = audit.receive();
        describe(delivery);
        audit.ack(delivery);
      }
      IO.println("unreadable: " + audit.badPayloads());
    }
  }
}

void describe(TypedDelivery<OrderEvent> delivery) {
  String event =
      switch (delivery.value()) {
        case Placed(String customer, List<String> items) ->
            customer + " ordered " + items.size() + " things";
        case Shipped(String customer, String carrier) -> customer + "'s order is with " + carrier;
      };
  IO.println(
      "%s (%s, %s)"
          .formatted(
              event,
              delivery.headers().get("content-encoding").orElse("not compressed"),
              delivery.delivery().message().size() < 200 ? "below 200 bytes" : "large"));
}
