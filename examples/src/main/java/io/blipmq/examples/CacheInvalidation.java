package io.blipmq.examples;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Fan-out: three nodes each cache what they have read, and evict the entries that change. A node
 * that restarts has an empty cache and needs no old invalidations. So the subscriptions are
 * unnamed, and the messages stay in memory. A node that may have missed one clears its cache.
 */
final class CacheInvalidation {
  private CacheInvalidation() {}

  /** A node with its cache, and its own subscription to all topics below "changed". */
  private record Node(String name, Map<String, String> copy, Consumer changes)
      implements AutoCloseable {
    static Node start(String name, BlipMQ blip) {
      Map<String, String> copy =
          new ConcurrentSkipListMap<>(Map.of("price/hat", "20", "price/shoes", "90"));
      SubscribeOptions options =
          SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).withGapListener(gap -> copy.clear());
      return new Node(name, copy, blip.subscribe("changed/#", options));
    }

    void forgetWhatChanged() throws InterruptedException {
      String changed = changes.receive().topic().substring("changed/".length());
      copy.remove(changed);
      System.out.println(name + " forgets " + changed + " and keeps " + copy.keySet());
    }

    @Override
    public void close() {
      changes.close();
    }
  }

  public static void main(String[] args) throws InterruptedException {
    try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:")) {
      List<Node> nodes = new ArrayList<>();
      for (String name : List.of("north", "south", "west")) {
        nodes.add(Node.start(name, blip));
      }
      // The price of shoes changes. The topic names the entry, so the message needs no payload.
      Message changed = Message.builder(new byte[0]).qos(QoS.AT_MOST_ONCE).build();
      blip.topic("changed/price/shoes").publish(changed);
      for (Node node : nodes) {
        node.forgetWhatChanged();
        node.close();
      }
    }
  }
}
