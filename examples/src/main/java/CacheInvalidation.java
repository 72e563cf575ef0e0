// Fan-out: three nodes each cache what they have read, and evict the entries that change. A node
// that restarts has an empty cache and needs no old invalidations, so the subscriptions are
// unnamed. A node that may have missed one clears its cache.

import io.blipmq.api.*;

/** A node with its cache, and its own subscription to all topics below "changed". */
record Node(String name, Map<String, String> copy, Consumer changes) implements AutoCloseable {
  static Node start(String name, BlipMQ blip) {
    Map<String, String> copy = new ConcurrentHashMap<>();
    SubscribeOptions options = SubscribeOptions.unnamed().withGapListener(gap -> copy.clear());
    return new Node(name, copy, blip.subscribe("changed/#", options));
  }

  /** An eviction waits for computeIfAbsent, but could slip between a get and a put. */
  String read(String entry, Map<String, String> database) {
    return copy.computeIfAbsent(entry, missing -> database.getOrDefault(missing, "unknown"));
  }

  void forgetWhatChanged() throws InterruptedException {
    Delivery change = changes.receive();
    String changed = change.topic().substring("changed/".length());
    copy.remove(changed);
    changes.ack(change);
    IO.println(name + " forgets " + changed + " and keeps " + copy.keySet());
  }

  @Override
  public void close() {
    changes.close();
  }
}

void main(String[] args) throws InterruptedException {
  var database = new ConcurrentHashMap<>(Map.of("price/hat", "20", "price/shoes", "90"));
  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
    List<Node> nodes = new ArrayList<>();
    for (String name : List.of("north", "south", "west")) {
      Node node = Node.start(name, blip);
      node.read("price/hat", database);
      IO.println(name + " sells shoes for " + node.read("price/shoes", database));
      nodes.add(node);
    }
    database.put("price/shoes", "75");
    invalidate(blip, "price/shoes");
    for (Node node : nodes) {
      node.forgetWhatChanged();
      IO.println(node.name() + " sells shoes for " + node.read("price/shoes", database));
      node.close();
    }
  }
}

/** Publishes until the broker confirms, because no node can notice a message that never came. */
void invalidate(BlipMQ blip, String entry) throws InterruptedException {
  while (true) {
    try {
      blip.publish("changed/" + entry, ""); // the topic names the entry
      return;
    } catch (BlipException.TimedOut e) {
      System.err.println("publishing again: " + e.getMessage());
    }
  }
}
