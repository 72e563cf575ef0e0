// An embedded broker, one topic, and two groups that each receive every message.

import io.blipmq.api.*;

void main(String[] args) throws InterruptedException {
  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
    Topic orders = blip.topic("shop/orders"); // the first message creates the topic

    try (Consumer billing = orders.subscribe("billing");
        Consumer shipping = orders.subscribe("shipping")) {
      orders.publish("one pair of shoes");
      orders.publish("two hats");

      for (int i = 0; i < 2; i++) {
        Delivery delivery = billing.receive();
        IO.println("billing got " + delivery.text());
        billing.ack(delivery); // otherwise it would be delivered again
      }
      Delivery delivery = shipping.receive();
      IO.println("shipping got " + delivery.text());
      shipping.ack(delivery);
    }

    // A group remembers its position, even while it has no consumers.
    try (Consumer shipping = orders.subscribe("shipping")) {
      IO.println("shipping goes on with " + shipping.receive().text());
    }
  }
}
