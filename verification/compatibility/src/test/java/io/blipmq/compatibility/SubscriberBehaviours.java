package io.blipmq.compatibility;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** The {@link Behaviours} of subscribers and of requests. */
record SubscriberBehaviours(Session session, BlipMQ client) {
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final SubscribeOptions REPLAY =
      SubscribeOptions.unnamed().from(StartPosition.earliest());

  interface Program {
    String run(SubscriberBehaviours with) throws Exception;
  }

  static Map<String, Program> programs() {
    return Map.ofEntries(
        Map.entry("the short forms of subscribe", SubscriberBehaviours::shortForms),
        Map.entry("a listener without an executor", SubscriberBehaviours::plainListener),
        Map.entry("the order of a pattern's messages", SubscriberBehaviours::patternOrder),
        Map.entry("retained values and their changes", SubscriberBehaviours::retainedValues),
        Map.entry("a value that leaves its filter", SubscriberBehaviours::removedValue),
        Map.entry("a handler that awaits the current values", SubscriberBehaviours::awaitedValues),
        Map.entry("a subscriber whose connection is closed", SubscriberBehaviours::reconnect),
        Map.entry("a subscriber that starts at a purged offset", SubscriberBehaviours::purgedStart),
        Map.entry("a request from the command line", SubscriberBehaviours::request),
        Map.entry("a handler that is subscribed in one call", SubscriberBehaviours::oneCall),
        Map.entry("a failed change with ordered retries", SubscriberBehaviours::orderedRetries),
        Map.entry("old retained messages with a TTL", SubscriberBehaviours::ttlFromReceipt),
        Map.entry("two subscribers of a wide pattern", SubscriberBehaviours::widePattern),
        Map.entry("a listener that is drained", SubscriberBehaviours::drain),
        Map.entry("an array that is reused after a publish", _ -> reusedArray()));
  }

  private String shortForms() throws InterruptedException {
    client.publish("news", "old");
    try (Consumer member = client.subscribe("news", "readers");
        Consumer alone = client.subscribe("news")) {
      client.publish("news", "new");
      return "begin with %s in a group, and otherwise %s"
          .formatted(take(member, 1), take(alone, 1));
    }
  }

  private String plainListener() throws Exception {
    var thread = new CompletableFuture<Thread>();
    try (Consumer consumer = client.subscribe("news");
        var _ = consumer.listen(_ -> thread.complete(Thread.currentThread()))) {
      client.publish("news", "new");
      return thread.get().isVirtual() ? "runs on a virtual thread" : "runs on a platform thread";
    }
  }

  private String patternOrder() throws InterruptedException {
    for (String text : List.of("b1", "a2", "a3", "c4", "b5", "a6")) {
      client.publish("rooms/" + text.charAt(0), text);
    }
    SubscribeOptions ordered = SubscribeOptions.group("readers").withPublicationOrder();
    try (Consumer alone = client.subscribe("rooms/+", REPLAY);
        Consumer member = client.subscribe("rooms/+", ordered)) {
      return "is %s, and in a group that asks %s".formatted(take(alone, 6), take(member, 6));
    }
  }

  private String retainedValues() throws InterruptedException {
    retain("off");
    retain("on");
    try (Consumer copy = client.subscribe("flags/+", SubscribeOptions.unnamed().withRetained());
        Consumer plain = client.subscribe("flags/+")) {
      List<String> seen = take(copy, 1);
      retain("auto");
      retain("");
      seen.addAll(take(copy, 2));
      return "are %s, and without the option %s".formatted(seen, take(plain, 2));
    }
  }

  private String removedValue() throws InterruptedException {
    retainWithKey("on", "eu");
    SubscribeOptions options = SubscribeOptions.unnamed().withFilter("key == 'eu'");
    try (Consumer copy = client.subscribe("flags/+", options.withRemovals());
        Consumer plain = client.subscribe("flags/+", options.withRetained())) {
      take(copy, 1);
      take(plain, 1);
      retainWithKey("off", "us");
      List<String> removal = take(copy, 1);
      retainWithKey("back", "eu");
      return "is followed by %s, and without removals by %s".formatted(removal, take(plain, 1));
    }
  }

  private String awaitedValues() throws InterruptedException {
    retain("on");
    List<String> seen = new CopyOnWriteArrayList<>();
    try (Consumer copy = client.subscribe("flags/+", SubscribeOptions.unnamed().withRetained());
        var listening = copy.onMessage(value -> seen.add(value.text()))) {
      listening.awaitRetained(PATIENCE);
      return "has handled " + seen;
    }
  }

  private void retainWithKey(String value, String key) throws InterruptedException {
    client.topic("flags/dark").publish(Message.builder(value).key(key).retained().build());
  }

  private void retain(String value) throws InterruptedException {
    client.topic("flags/dark").publish(Message.builder(value).retained().build());
  }

  private String reconnect() throws Exception {
    try (Consumer consumer = client.subscribe("rooms/+")) {
      client.publish("rooms/a", "before");
      List<String> seen = take(consumer, 1);
      Map<String, List<String>> connections = session.run("GET /api/v1/connections").values();
      String id = connections.get("id").get(connections.get("protocol").indexOf("native"));
      session.run("DELETE /api/v1/connections/" + id);
      session.run("POST /api/v1/topics/rooms%2Fb/messages meanwhile");
      seen.addAll(take(consumer, 1));
      return "gets " + seen;
    }
  }

  private String purgedStart() throws Exception {
    client.publish("news", "first");
    client.publish("news", "second");
    session.run("POST /api/v1/topics/news/purge");
    client.publish("news", "third");
    var certain = new CompletableFuture<Boolean>();
    SubscribeOptions options =
        SubscribeOptions.unnamed()
            .from(new StartPosition.Offset(1))
            .withGapListener(gap -> certain.complete(gap.isCertain()));
    try (Consumer consumer = client.subscribe("news", options)) {
      return "gets %s and a %s gap"
          .formatted(take(consumer, 1), certain.get() ? "certain" : "possible");
    }
  }

  private String request() throws Exception {
    try (Consumer stock = client.subscribe("stock");
        var _ =
            stock.listen(asked -> client.reply(asked, Message.of(asked.text() + ": 3")).join())) {
      return "prints " + session.run("blipmq request stock hats --timeout 60s").text().strip();
    }
  }

  private String oneCall() throws InterruptedException {
    client.publish("stock", "old");
    List<String> seen = new CopyOnWriteArrayList<>();
    DeliveryListener handler =
        asked -> {
          seen.add(asked.text());
          client.reply(asked, Message.of("3")).join();
        };
    try (var _ = client.subscribe("stock", handler)) {
      return "answers %s to %s".formatted(client.request("stock", "hats", PATIENCE).text(), seen);
    }
  }

  private String orderedRetries() throws Exception {
    List<String> seen = new CopyOnWriteArrayList<>();
    var last = new CompletableFuture<List<String>>();
    DeliveryListener handler =
        change -> {
          seen.add(change.text());
          if (change.text().equals("bad")) {
            throw new IllegalArgumentException("a bad value");
          }
          last.complete(List.copyOf(seen));
        };
    try (Consumer copy =
            client.subscribe("flags/+", SubscribeOptions.unnamed().withOrderedRetries());
        var listening = copy.onMessage(handler)) {
      listening.awaitRetained(PATIENCE);
      retain("bad");
      retain("good");
      return "is handled as " + last.get();
    }
  }

  private String ttlFromReceipt() throws InterruptedException {
    Message old =
        Message.builder("up").retained().createdMillis(1).ttl(Duration.ofHours(1)).build();
    client.publish("from/creation", old);
    client.publish("from/receipt", old.toBuilder().ttlFromReceipt().build());
    try (Consumer copy = client.subscribe("from/+", SubscribeOptions.unnamed().withRetained())) {
      String first = copy.receiveRetained(PATIENCE).orElseThrow().topic();
      return copy.receiveRetained(PATIENCE).isEmpty() ? "remain only on " + first : "both remain";
    }
  }

  private String widePattern() throws InterruptedException {
    for (int device = 0; device < 40; device++) {
      client.publish("fleet/" + device, "old");
    }
    try (Consumer first = client.subscribe("fleet/+");
        Consumer second = client.subscribe("fleet/+")) {
      for (String device : List.of("39", "0", "new", "39")) {
        client.publish("fleet/" + device, device);
      }
      return "get %s and %s".formatted(take(first, 4), take(second, 4));
    }
  }

  private String drain() throws InterruptedException {
    List<String> seen = new CopyOnWriteArrayList<>();
    try (var listening = client.subscribe("news", message -> seen.add(message.text()))) {
      client.publish("news", "first");
      client.publish("news", "second");
      String first = listening.drain(PATIENCE) + " after " + seen;
      client.publish("news", "third");
      return "returns %s, then %s after %s, and %s without a timeout"
          .formatted(first, listening.drain(PATIENCE), seen, listening.drain(Duration.ZERO));
    }
  }

  private static String reusedArray() throws InterruptedException {
    try (BlipMQ embedded = BlipMQ.open();
        Consumer consumer = embedded.subscribe("news")) {
      byte[] array = {'a'};
      embedded.topic("news").publish(array);
      array[0] = 'b';
      return "arrives as " + take(consumer, 1);
    }
  }

  private static List<String> take(Consumer consumer, int count) throws InterruptedException {
    List<String> texts = new ArrayList<>();
    while (texts.size() < count) {
      Delivery delivery = consumer.receive(PATIENCE).orElseThrow();
      consumer.ack(delivery);
      texts.add((delivery.isRetained() ? "retained '%s'" : "'%s'").formatted(delivery.text()));
    }
    return texts;
  }
}
