package io.blipmq.compatibility;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.internal.BrokerTables;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The journals of a hub and of an edge broker with a bridge to it, both stopped cleanly. A retained
 * value has crossed in each direction, and a message waits on each side.
 */
record BridgedBrokers(Path folder) {
  static final String ARCHIVE = "bridge.zip";

  private static final String ADDRESS = "address.txt";
  private static final String BOOKMARK = "bookmark.txt";

  void record() throws Exception {
    try (Session hub = startHub()) {
      prepare(hub, "down");
      try (Session edge = start("edge", Map.of())) {
        prepare(edge, "up");
      }
      Files.writeString(folder.resolve(ADDRESS), Broker.address(hub.server()));
      try (Session edge = startEdge(hub)) {
        read(hub, "up", 1);
        read(edge, "down", 1);
        // Messages cross only once the notes say that the values are copied.
        edge.run("blipmq pub up crossed");
        hub.run("blipmq pub down crossed");
        read(hub, "up", 2);
        read(edge, "down", 2);
        awaitSettled(edge, "up");
        awaitSettled(hub, "down");
      }
      Answer stream = hub.run("GET /api/v1/events?topics=down&from=offset:1");
      Files.writeString(folder.resolve(BOOKMARK), stream.values().get("eventId").getFirst());
      hub.run("blipmq pub down waiting");
    }
    try (BlipMQ edge = embedEdge()) {
      edge.publish("up", "waiting");
    }
    Files.deleteIfExists(folder.resolve("hub/reserve"));
    Files.deleteIfExists(folder.resolve("edge/reserve"));
  }

  private static void prepare(Session broker, String outgoing) throws Exception {
    broker.run("blipmq topics create up --retain-messages 100");
    broker.run("blipmq topics create down --retain-messages 100");
    broker.run("blipmq pub " + outgoing + " value --retain --ttl 36500d");
  }

  private static void awaitSettled(Session broker, String topic) throws Exception {
    String step = "GET /api/v1/topics/" + topic + "/subscriptions";
    Cluster.await(
        "the bridge lags", () -> List.of("0").equals(broker.run(step).values().get("lag")));
  }

  /** Returns the hub's bookmark from before its waiting message. */
  String bookmark() throws Exception {
    return Files.readString(folder.resolve(BOOKMARK));
  }

  Session startHub() throws Exception {
    return start("hub", Map.of());
  }

  Session startEdge(Session hub) throws Exception {
    String address = Broker.address(hub.server());
    copyNotes(Files.readString(folder.resolve(ADDRESS)), address);
    String bridge =
        "name=edge;url=blip://%s;out=up;in=down;api_key=%s".formatted(address, Broker.API_KEY);
    return start("edge", Map.of("BLIPMQ_CONNECTORS_BRIDGES", bridge));
  }

  /** The keys of the bridge's notes name the hub's port, which another program may have by now. */
  @SuppressWarnings("unchecked") // a broker's tables hold messages
  private void copyNotes(String from, String to) {
    try (BlipMQ edge = embedEdge()) {
      var tables = (BrokerTables<Message>) edge;
      Map.copyOf(tables.entries(BrokerTables.BRIDGES))
          .forEach((key, note) -> tables.put(BrokerTables.BRIDGES, key.replace(from, to), note));
    }
  }

  /** A daemon without the bridge would delete its notes. */
  private BlipMQ embedEdge() {
    return BlipMQ.open(EmbeddedOptions.journaled(folder.resolve("edge")));
  }

  private Session start(String name, Map<String, String> environment) throws Exception {
    return new Session(Broker.start(folder.resolve(name), environment), folder);
  }

  /** Waits for a topic's first messages, and returns their payloads. */
  static List<String> read(Session broker, String topic, int count) throws Exception {
    String step =
        "blipmq sub %s --from earliest --count %d --wait 30s --json".formatted(topic, count);
    return broker.run(step).values().getOrDefault("payload", List.of());
  }
}
