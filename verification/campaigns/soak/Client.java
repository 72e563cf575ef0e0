import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;

/**
 * The Java client of soak.py. It reads a new name from each line, and answers "ok" or an error. A
 * line that begins with "up/" lists topics, to each of which it publishes once.
 */
final class Client {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private Client() {}

  public static void main(String[] arguments) throws InterruptedException {
    try (BlipMQ lasting = BlipMQ.connect(arguments[0])) {
      // A consumer remembers up to twice its prefetch of deliveries.
      SubscribeOptions values = SubscribeOptions.unnamed().withRetained().withPrefetch(100);
      lasting.subscribe("t/#", values).listen(_ -> {});
      lasting.subscribe("down/#", "java").listen(_ -> {});
      lasting.subscribe("ask", "java").listen(asked -> lasting.reply(asked, Message.of("answer")));
      for (String name = IO.readln(); name != null; name = IO.readln()) {
        try (BlipMQ brief = BlipMQ.connect(arguments[0])) {
          if (name.startsWith("up/")) {
            for (String topic : name.split(" ")) {
              lasting.topic(topic).publish(Message.of("x"));
            }
          } else {
            converse(lasting, "t/lasting/" + name);
            converse(brief, "t/brief/" + name);
          }
          IO.println("ok");
        } catch (RuntimeException e) {
          IO.println(e);
        }
      }
    }
  }

  private static void converse(BlipMQ client, String topic) throws InterruptedException {
    try (Consumer consumer = client.subscribe(topic);
        Requester requester = client.requester()) {
      client.topic(topic).publish(Message.builder("value").retained().ttlMillis(30_000).build());
      consumer.receive(PATIENCE).orElseThrow();
      requester.request("ask", Message.of(topic), PATIENCE);
    }
  }
}
