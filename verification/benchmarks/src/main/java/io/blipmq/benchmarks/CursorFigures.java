package io.blipmq.benchmarks;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.journal.Journal;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Measures what a pattern's idle cursor costs, on the heap and in the memory budget. Each figure is
 * the difference that five more readers make. Every topic has delivered a message to one reader in
 * any case, so the topics' own traffic counters are left out.
 */
public final class CursorFigures {
  private static final int TOPICS = 5_000;
  private static final int READERS = 5;

  /** Long enough for two maintenance rounds over all topics. */
  private static final Duration REST = Duration.ofSeconds(8);

  private enum Kind {
    NONE("none"),
    SUBSCRIBER("subscriber"),
    GROUP("group"),
    CLEAN_SESSION("clean MQTT session"),
    SESSION("persistent MQTT session"),
    OFFLINE_SESSION("offline session, with an unread message");

    final String label;

    Kind(String label) {
      this.label = label;
    }
  }

  private record Bytes(long heap, long charged) {}

  private CursorFigures() {}

  /** Prints a Markdown table. Takes no arguments. */
  public static void main(String[] arguments)
      throws IOException, InterruptedException, JMException {
    System.out.println("| reader | heap, bytes a cursor | charged |");
    System.out.println("|---|--:|--:|");
    // The first run loads the classes.
    measure(Kind.GROUP);
    Bytes none = measure(Kind.NONE);
    for (Kind kind : Kind.values()) {
      if (kind != Kind.NONE) {
        Bytes with = measure(kind);
        System.out.printf(
            "| %s | %d | %d |%n",
            kind.label,
            (with.heap - none.heap) / (TOPICS * READERS),
            (with.charged - none.charged) / (TOPICS * READERS));
      }
    }
  }

  private static Bytes measure(Kind kind) throws IOException, InterruptedException, JMException {
    Path folder = Files.createTempDirectory("cursors");
    Broker broker =
        Broker.open(
            BrokerConfig.defaults(256L << 20),
            Optional.of(Journal.open(RecoveryFigures.config(folder))),
            Environment.system());
    try (var blip = new EmbeddedBroker(broker)) {
      for (int i = 0; i < TOPICS; i++) {
        broker.admin().create("home/" + i, TopicOptions.defaults());
      }
      List<ConsumerState> readers = new ArrayList<>();
      for (int i = 0; kind != Kind.NONE && i < READERS; i++) {
        readers.add(subscribe(broker, kind, "r" + i));
      }
      if (kind == Kind.OFFLINE_SESSION) {
        readers.forEach(broker::unsubscribe);
        readers.clear();
      }
      readers.add(subscribe(broker, Kind.CLEAN_SESSION, ""));
      for (int i = 0; i < TOPICS; i++) {
        blip.topic("home/" + i).publish(Message.of(new byte[100]));
      }
      for (ConsumerState reader : readers) {
        reader.qos(QoS.AT_MOST_ONCE);
        reader.addCredit(TOPICS, 0);
        for (int left = TOPICS; left > 0; ) {
          left -= reader.poll((cursor, offset, attempt, qos, message) -> true, left);
        }
      }
      awaitSleep(broker);
      return new Bytes(liveBytes(), broker.budget().usedBytes());
    } finally {
      JournalFigures.delete(folder);
    }
  }

  /** Waits until the maintenance rounds have stopped releasing memory. */
  private static void awaitSleep(Broker broker) {
    long before;
    do {
      before = broker.budget().usedBytes();
      long end = System.nanoTime() + REST.toNanos();
      while (System.nanoTime() - end < 0) {
        LockSupport.parkNanos(end - System.nanoTime());
      }
    } while (broker.budget().usedBytes() < before);
  }

  private static ConsumerState subscribe(Broker broker, Kind kind, String name) {
    if (kind == Kind.SUBSCRIBER || kind == Kind.GROUP) {
      var options = kind == Kind.GROUP ? SubscribeOptions.group(name) : SubscribeOptions.unnamed();
      return broker.subscribe("home/#", options, () -> {});
    }
    Optional<String> session = kind == Kind.CLEAN_SESSION ? Optional.empty() : Optional.of(name);
    ConsumerState reader = broker.subscribeToFilters(session, SubscribeOptions.unnamed(), () -> {});
    broker.addFilter(reader, "home/#");
    return reader;
  }

  private static long liveBytes() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    // The collector leaves some dead space as filler objects.
    return histogram
        .toString()
        .lines()
        .filter(row -> row.contains(": ") && !row.contains("vm.Filler"))
        .mapToLong(row -> Long.parseLong(row.strip().split(" +", -1)[2]))
        .sum();
  }
}
