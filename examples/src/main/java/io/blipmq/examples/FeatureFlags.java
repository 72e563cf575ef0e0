package io.blipmq.examples;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicOptions;
import java.util.Map;
import java.util.TreeMap;

/**
 * State that every node needs, such as feature flags or settings. A new node first receives the
 * earlier changes, and then each new change without polling.
 */
final class FeatureFlags {
  private FeatureFlags() {}

  public static void main(String[] args) throws InterruptedException {
    try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
      // Keeps the last thousand changes for nodes that start later.
      TopicOptions kept = TopicOptions.defaults().withRetention(Retention.ofMessages(1_000));
      blip.topics().create("flags", kept);
      Topic flags = blip.topic("flags");
      set(flags, "checkout", "old");
      set(flags, "dark-mode", "on");

      SubscribeOptions everything = SubscribeOptions.unnamed().from(new StartPosition.Earliest());
      try (Consumer changes = flags.subscribe(everything)) {
        Map<String, String> known = new TreeMap<>();
        learn(changes, 2, known);
        System.out.println("starts with " + known);

        set(flags, "checkout", "new");
        learn(changes, 1, known);
        System.out.println("goes on with " + known);
      }
    }
  }

  private static void set(Topic flags, String flag, String value) throws InterruptedException {
    flags.publish(Message.builder(value).key(flag).build());
  }

  private static void learn(Consumer changes, int count, Map<String, String> known)
      throws InterruptedException {
    for (int i = 0; i < count; i++) {
      Delivery change = changes.receive();
      known.put(change.message().key().orElseThrow(), change.text());
      changes.ack(change);
    }
  }
}
