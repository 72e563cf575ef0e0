package io.blipmq.system;

import io.blipmq.api.TopicName;
import io.blipmq.system.MqttWire.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What three clients and a sensor do with a broker, as a seed decides, and a transcript of what
 * they get. The script does not depend on the broker's answers. Names begin with the seed, so many
 * conversations can share a broker. One thread.
 *
 * <p>Nothing waits for silence: after each step a conductor sends each connected client a marker at
 * QoS 2, which comes behind everything that the step has caused. The methods marked "Difference"
 * allow for the differences that docs/mosquitto.md lists, and for nothing else.
 */
final class MqttConversation {
  private static final int STEPS = 20;
  private static final List<String> TOPICS = List.of("a", "a/b", "a/c", "b/b", "a//b");
  private static final List<String> FILTERS =
      List.of("#", "a", "a/#", "a/+", "+/b", "a/b", "a/+/b", "+", "will/+");

  private final int port;
  private final boolean mosquitto;
  private final String name;
  private final Random random;
  private final List<Client> clients = List.of(new Client("x"), new Client("y"), new Client("z"));
  private final List<String> transcript = new ArrayList<>();
  private final Set<String> cleared = new HashSet<>();
  private final MqttWire conductor;
  private int step;
  private int published;

  /** What the script knows of a client. */
  private static final class Client {
    final String id;
    final Map<String, Integer> subscriptions = new TreeMap<>();
    @Nullable MqttWire wire;
    @Nullable Message will;
    boolean five;
    boolean lasting;
    boolean justResumed;

    Client(String id) {
      this.id = id;
    }
  }

  private MqttConversation(int port, boolean mosquitto, long seed) throws IOException {
    this.port = port;
    this.mosquitto = mosquitto;
    this.name = "c" + seed;
    this.random = new Random(new Random(seed).nextLong());
    this.conductor = MqttWire.connected(port, name, true);
  }

  /** Has the conversation of a seed with a broker; returns the transcript. */
  static List<String> have(int port, boolean mosquitto, long seed) throws IOException {
    MqttConversation conversation = new MqttConversation(port, mosquitto, seed);
    try {
      conversation.run();
      return conversation.transcript;
    } catch (IOException e) {
      throw new IOException("seed " + seed + " after " + conversation.transcript, e);
    } finally {
      conversation.close();
    }
  }

  private void run() throws IOException {
    conductor.subscribe(name + "/will/+", 0).await(MqttWire.SUBACK);
    for (step = 0; step < STEPS; step++) {
      Client client = pick(clients);
      MqttWire wire = client.wire;
      int choice = random.nextInt(20);
      if (choice < 3) {
        sensor();
      } else if (wire == null || choice < 4) {
        connect(client);
      } else if (choice < 9) {
        subscribe(client, wire);
      } else if (choice < 10) {
        unsubscribe(client, wire);
      } else if (choice < 16) {
        publish(client, wire);
      } else {
        leave(client, wire, random.nextBoolean());
      }
      collect();
    }
    // Whatever waits for a session is part of the result.
    for (Client client : clients) {
      if (client.wire == null && client.lasting) {
        connect(client, false, false);
      }
    }
    collect();
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private Message message(String topic, int qos) {
    boolean retain = random.nextInt(3) == 0;
    return new Message(name + "/" + topic, step + "." + published++, qos, retain);
  }

  private @Nullable Message will(String id) {
    return random.nextBoolean() ? message("will/" + id, random.nextInt(3)) : null;
  }

  private void connect(Client client) throws IOException {
    boolean clean = random.nextInt(4) == 0;
    boolean takeover = client.wire != null && client.will != null && client.lasting;
    // Difference: mosquitto discards the will of a connection whose session is taken over and
    // resumed.
    connect(client, clean || takeover, random.nextBoolean());
  }

  private void connect(Client client, boolean clean, boolean eager) throws IOException {
    MqttWire before = client.wire;
    Message oldWill = before == null ? null : client.will;
    if (before != null) {
      before.settle();
    }
    client.justResumed = !clean && client.lasting;
    if (!client.justResumed) {
      client.subscriptions.clear();
    }
    client.five = random.nextBoolean();
    client.lasting = client.five ? random.nextInt(4) > 0 : !clean;
    client.will = will(client.id);
    // Whether the old will would reach a subscription that is sent ahead is a race.
    boolean subscribesAhead = eager && oldWill == null;
    MqttWire wire = new MqttWire(port, client.five);
    client.wire = wire;
    wire.connect(name + client.id, clean, client.lasting, client.will).subscribe(marker(client), 2);
    if (subscribesAhead && client.subscriptions.isEmpty()) {
      client.subscriptions.put(name + "/" + pick(FILTERS), random.nextInt(3));
    }
    // As client libraries do, it asks again for what it had.
    Map<String, Integer> ahead = subscribesAhead ? client.subscriptions : Map.of();
    for (Map.Entry<String, Integer> each : ahead.entrySet()) {
      wire.subscribe(each.getKey(), each.getValue());
    }
    ByteBuffer answer = wire.await(MqttWire.CONNACK);
    note(
        "%s connects: clean %s, lasting %s, version 5 %s, will %s, ahead %s: present %d, code %d",
        client.id,
        clean,
        client.lasting,
        client.five,
        client.will,
        ahead,
        answer.get(0),
        answer.get(1));
    for (int i = 0; i <= ahead.size(); i++) {
      wire.await(MqttWire.SUBACK);
    }
    if (before != null) {
      before.close();
      awaitWill(oldWill);
    }
  }

  private void subscribe(Client client, MqttWire wire) throws IOException {
    String filter = name + "/" + pick(FILTERS);
    int qos = random.nextInt(3);
    int options = qos | (client.five ? random.nextInt(3) << 4 : 0);
    client.subscriptions.put(filter, qos);
    ByteBuffer answer = wire.subscribe(filter, options).await(MqttWire.SUBACK);
    note("%s subscribes to %s with %02x: %d", client.id, filter, options, last(answer));
  }

  private void unsubscribe(Client client, MqttWire wire) throws IOException {
    boolean any = client.subscriptions.isEmpty() || random.nextInt(4) == 0;
    String filter =
        any ? name + "/" + pick(FILTERS) : pick(List.copyOf(client.subscriptions.keySet()));
    client.subscriptions.remove(filter);
    ByteBuffer answer = wire.unsubscribe(filter).await(MqttWire.UNSUBACK);
    note("%s unsubscribes from %s: %d", client.id, filter, client.five ? last(answer) : 0);
  }

  private static byte last(ByteBuffer answer) {
    return answer.get(answer.limit() - 1);
  }

  private void publish(Client client, MqttWire wire) throws IOException {
    int qos = random.nextInt(3);
    String topic = name + "/" + pick(TOPICS);
    // Once for each topic: nothing would tell two empty messages from two copies of one.
    if (random.nextInt(6) == 0 && cleared.add(topic)) {
      Message empty = new Message(topic, "", qos, true);
      note("%s publishes %s", client.id, empty);
      wire.publish(empty);
    } else {
      burst(client.id, wire, qos);
    }
    wire.settle();
  }

  private void burst(String id, MqttWire wire, int qos) throws IOException {
    for (int i = random.nextInt(4); i >= 0; i--) {
      Message message = message(pick(TOPICS), qos);
      note("%s publishes %s", id, message);
      wire.publish(message);
    }
  }

  /** Says everything in one write, and waits for no answer. */
  private void sensor() throws IOException {
    Message will = will("sensor");
    MqttWire wire = new MqttWire(port, random.nextBoolean());
    wire.connect(name + "sensor", true, false, will);
    burst("the sensor", wire, random.nextInt(2));
    boolean orderly = random.nextBoolean();
    note("the sensor sleeps: orderly %s, will %s", orderly, will);
    (orderly ? wire.disconnect() : wire).hangUp();
    awaitWill(orderly ? null : will);
    // Nobody has waited for its messages: one that is confirmed after them shows that they are
    // stored.
    conductor.publish(new Message("marker/" + name, "", 2, false));
    conductor.complete();
  }

  private void leave(Client client, MqttWire wire, boolean orderly) throws IOException {
    note("%s leaves: orderly %s", client.id, orderly);
    client.wire = null;
    (orderly ? wire.disconnect() : wire).hangUp();
    awaitWill(orderly ? null : client.will);
  }

  private void awaitWill(@Nullable Message will) throws IOException {
    if (will != null) {
      note("wills: %s", conductor.through(will.topic()));
    }
  }

  private String marker(Client client) {
    return "marker/" + name + client.id;
  }

  /** Notes what each connected client has got since the last step. */
  private void collect() throws IOException {
    for (Client client : clients) {
      if (client.wire != null) {
        conductor.publish(new Message(marker(client), "", 2, false));
      }
    }
    conductor.complete();
    for (Client client : clients) {
      MqttWire wire = client.wire;
      if (wire != null) {
        List<Message> got = new ArrayList<>(wire.through(marker(client)));
        got.removeLast();
        wire.complete();
        comparable(client, got).forEach(message -> note("  %s gets %s", client.id, message));
        client.justResumed = false;
      }
    }
  }

  private List<Message> comparable(Client client, List<Message> got) {
    List<Message> all = mosquitto ? oneCopyEach(got) : got;
    if (!mosquitto && client.justResumed) {
      all.removeIf(message -> waitedAtQos0(client, message));
    }
    // MQTT orders neither retained messages nor those of different QoS.
    all.sort(
        Comparator.comparing(Message::retain)
            .thenComparing(message -> message.retain() ? message.topic() : "")
            .thenComparingInt(Message::qos));
    return all;
  }

  /** Difference: mosquitto sends a copy for each filter that matches, BlipMQ one for all. */
  private static List<Message> oneCopyEach(List<Message> got) {
    List<Message> all = new ArrayList<>();
    for (Message message : got) {
      int first = message.retain() ? -1 : indexOfCopy(all, message);
      if (first < 0) {
        all.add(message);
      } else if (message.qos() > all.get(first).qos()) {
        all.set(first, message);
      }
    }
    return all;
  }

  private static int indexOfCopy(List<Message> all, Message message) {
    for (int i = 0; i < all.size(); i++) {
      Message other = all.get(i);
      if (!other.retain()
          && other.topic().equals(message.topic())
          && other.payload().equals(message.payload())) {
        return i;
      }
    }
    return -1;
  }

  /** Difference: BlipMQ keeps messages of QoS 0 for an absent subscription of QoS 1 or 2. */
  private static boolean waitedAtQos0(Client client, Message message) {
    return message.qos() == 0
        && !message.retain()
        && client.subscriptions.entrySet().stream()
            .anyMatch(
                one -> one.getValue() > 0 && TopicName.matches(one.getKey(), message.topic()));
  }

  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are no dependency
  private void note(String format, @Nullable Object... values) {
    transcript.add(format.formatted(values));
  }

  private void close() throws IOException {
    conductor.close();
    for (Client client : clients) {
      if (client.wire != null) {
        client.wire.close();
      }
    }
  }
}
