// State that every node needs, such as feature flags or settings. Each flag is the retained value
// of a topic. A new node first receives the current values, and then each change without polling.

import io.blipmq.api.*;

void main(String[] args) throws InterruptedException {
  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
    set(blip, "checkout", "old");
    set(blip, "dark-mode", "on");

    try (Consumer changes = blip.subscribe("flags/#", SubscribeOptions.unnamed().withRetained())) {
      Map<String, String> known = new TreeMap<>();
      learn(changes, 2, known);
      IO.println("starts with " + known);

      set(blip, "checkout", "new");
      learn(changes, 1, known);
      IO.println("goes on with " + known);
    }
  }
}

/** Publishes until the broker confirms, because a cut link ends an attempt at its deadline. */
void set(BlipMQ blip, String flag, String value) throws InterruptedException {
  while (true) {
    try {
      blip.topic("flags/" + flag).publish(Message.builder(value).retained().build());
      return;
    } catch (BlipException.TimedOut e) {
      System.err.println("publishing again: " + e.getMessage());
    }
  }
}

void learn(Consumer changes, int count, Map<String, String> known) throws InterruptedException {
  for (int i = 0; i < count; i++) {
    Delivery change = changes.receive();
    String flag = change.topic().substring("flags/".length());
    // An empty value clears the flag.
    if (change.text().isEmpty()) {
      known.remove(flag);
    } else {
      known.put(flag, change.text());
    }
    changes.ack(change);
  }
}
