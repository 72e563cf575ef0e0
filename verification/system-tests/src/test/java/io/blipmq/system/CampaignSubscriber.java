package io.blipmq.system;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;

/**
 * The Java subscribers of {@code verification/campaigns/subscribers}; subscribers.py describes
 * their output. Arguments: {@code receive} or {@code listen}, a pattern, and {@code latest} or
 * {@code earliest}.
 */
final class CampaignSubscriber {
  private CampaignSubscriber() {}

  static void main(String[] args) throws InterruptedException {
    SubscribeOptions options =
        SubscribeOptions.unnamed().withGapListener(gap -> System.out.println("blipmq: " + gap));
    options =
        args[2].equals("latest") ? options.withRetained() : options.from(StartPosition.earliest());
    try (BlipMQ broker = BlipMQ.connect(System.getenv("BLIPMQ_ADDR"));
        Consumer consumer = broker.subscribe(args[1], options)) {
      if (args[0].equals("listen")) {
        consumer.listen(CampaignSubscriber::note).ended().join();
        return;
      }
      while (true) {
        Delivery delivery = consumer.receive();
        note(delivery);
        consumer.ack(delivery);
      }
    }
  }

  private static void note(Delivery delivery) {
    System.out.println(delivery.topic() + ": " + delivery.text());
  }
}
