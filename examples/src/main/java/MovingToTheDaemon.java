// The same program with an in-memory broker, an embedded journal, or a daemon. One setting chooses
// between them.
//
//   MovingToTheDaemon                          in memory
//   MovingToTheDaemon journal:/var/lib/shop    with a journal
//   MovingToTheDaemon blip://localhost:7878    in the daemon that ./blipmq start runs

import io.blipmq.api.*;
import io.blipmq.api.codec.Codec;

record Order(String customer, int cents) {}

void main(String[] args) throws InterruptedException {
  String uri = args.length > 0 ? args[0] : "mem:";

  try (BlipMQ blip = BlipMQ.at(uri)) { // the only line that depends on the broker
    TypedTopic<Order> orders = blip.topic("shop/payments", Codec.json(Order.class));
    try (TypedConsumer<Order> billing = orders.subscribe("billing")) {
      orders.publish(new Order("ann", 4_990));
      TypedDelivery<Order> delivery = billing.receive();
      IO.println(
          "%s pays %d cents".formatted(delivery.value().customer(), delivery.value().cents()));
      billing.ack(delivery);
    }
  }
}
