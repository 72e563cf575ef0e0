package io.blipmq.server;

import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * A year of a broker in somebody's house, with a moved clock, a real journal and real MQTT clients.
 * It is a program, so that it can have a heap of its own; it fails if anybody is refused, and
 * writes one line of figures for each month.
 *
 * <ul>
 *   <li>Replies go to a new topic each. A hub with a lasting session reads three quarters of them,
 *       at QoS 0 and 1. Nobody reads the others, which have QoS 1.
 *   <li>Each day brings a device, which leaves a retained message, a will and a session of two
 *       days. Its retained message is removed after a month.
 *   <li>Each week somebody tries a client that subscribes to everything at QoS 0, and to its own
 *       commands at QoS 1, with a session that never ends. It never comes back.
 *   <li>The broker is restarted every month.
 * </ul>
 */
final class Household {
  private static final int MONTHS = 12;
  private static final int DAYS_A_MONTH = 30;
  private static final Duration TICK = Duration.ofMillis(2);

  /** The size of a run. */
  enum Scale {
    /**
     * A twentieth of the topics, with limits to match. Checkpoints grow until the broker remembers
     * the names of 16,384 deleted topics, which must happen in the first half of the year.
     */
    SMALL(50_000, 2, 5 << 20),

    /** The limits that a daemon has with 128 MB of heap. */
    FULL(1_000_000, 4, 64 << 20);

    final int topics;
    final int stepsADay;
    final long memoryBytes;

    Scale(int topics, int stepsADay, long memoryBytes) {
      this.topics = topics;
      this.stepsADay = stepsADay;
      this.memoryBytes = memoryBytes;
    }
  }

  private final Scale scale;
  private final Path folder;
  private final Instant start = Instant.now();
  private final AtomicLong nanos = new AtomicLong();
  private final Random random = new Random(1);
  private int day;

  private Household(Scale scale, Path folder) {
    this.scale = scale;
    this.folder = folder;
  }

  /** Takes the scale, the journal's folder, and the file for the figures. */
  public static void main(String[] arguments) throws IOException {
    Household house = new Household(Scale.valueOf(arguments[0]), Path.of(arguments[1]));
    List<String> months = new ArrayList<>();
    for (int month = 0; month < MONTHS; month++) {
      months.add(house.month());
      Files.write(Path.of(arguments[2]), months);
    }
  }

  private Instant now() {
    return start.plusNanos(nanos.get());
  }

  private Broker open() {
    JournalConfig journal = JournalConfig.of(folder, FsyncPolicy.parse("none"));
    if (scale == Scale.SMALL) {
      journal = journal.withSegmentBytes(64 << 10).withMaxBytes(10 << 20);
    }
    return Broker.open(
        BrokerConfig.defaults(scale.memoryBytes),
        Optional.of(Journal.open(journal)),
        new Environment(nanos::get, this::now, new Random(2), true));
  }

  /**
   * Returns topics, counted memory and heap at the month's end; the most that the journal has
   * taken, and that a start would have read behind a checkpoint; and this start's records and
   * milliseconds.
   */
  private String month() throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    long before = System.nanoTime();
    try (Broker broker = open();
        Gateway gateway =
            Gateway.start(GatewayConfig.on(address).withEventLoops(1), broker, Authenticator.OPEN);
        HouseholdDevice hub = new HouseholdDevice(gateway.port(), "hub", HouseholdDevice.FOREVER)) {
      long startMillis = (System.nanoTime() - before) / 1_000_000;
      long journalBytes = 0;
      long replayBytes = 0;
      hub.subscribe("rpc/#", 1);
      for (int i = 0; i < DAYS_A_MONTH; i++, day++) {
        devices(gateway.port());
        for (int step = 0; step < scale.stepsADay; step++) {
          hub.receive(replies(broker));
          nanos.addAndGet(Duration.ofDays(1).toNanos() / scale.stepsADay);
          broker.runTimers();
          letTheJournalCatchUp(broker);
          journalBytes = Math.max(journalBytes, broker.logStats().storedBytes());
          replayBytes = Math.max(replayBytes, broker.logStats().sinceCheckpointBytes());
        }
      }
      System.gc();
      return "%d %d %d %d %d %d %d"
          .formatted(
              broker.stats().topics(),
              broker.stats().memoryBytes(),
              Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory(),
              journalBytes,
              replayBytes,
              broker.recovered().records(),
              startMillis);
    }
  }

  /**
   * Checkpoints and deleting segments take real time on a real disk, while a step of this clock is
   * many hours. So the clock runs at its real speed until the journal has caught up.
   */
  private void letTheJournalCatchUp(Broker broker) {
    // The health says when space is short; the stored bytes include preallocated space.
    BooleanSupplier behind =
        () -> broker.logStats().checkpointDue() || !broker.logHealth().reason().isEmpty();
    if (behind.getAsBoolean()) {
      await()
          .atMost(Duration.ofSeconds(60))
          .pollInterval(TICK)
          .until(() -> {
            nanos.addAndGet(TICK.toNanos());
            broker.runTimers();
            return !behind.getAsBoolean();
          });
    }
  }

  private void devices(int port) throws IOException {
    try (var device = new HouseholdDevice(port, "device-" + day, 2 * 86_400)) {
      device.subscribe("home/" + day + "/set", 1);
      device.retain("home/" + day + "/state", "on");
      device.retain("home/" + (day - DAYS_A_MONTH) + "/state", "");
    }
    if (day % 7 == 6) {
      try (var tried = new HouseholdDevice(port, "tried-" + day, HouseholdDevice.FOREVER)) {
        tried.subscribe("tried/" + day + "/set", 1);
        tried.subscribe("#", 0);
      }
    }
  }

  /** Publishes the replies of one step; returns how many of them are for the hub. */
  private int replies(Broker broker) {
    int count = Math.ceilDiv(scale.topics, MONTHS * DAYS_A_MONTH * scale.stepsADay);
    List<Answer> answers = new ArrayList<>();
    int read = 0;
    for (int i = 0; i < count; i++) {
      boolean forHub = i % 4 != 3;
      read += forHub ? 1 : 0;
      // Published here, because over MQTT a message's age would count from the real clock.
      Message reply =
          Message.builder("{\"ok\":true}")
              .qos(i % 4 < 2 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE)
              .createdMillis(now().toEpochMilli())
              .build();
      String topic = (forHub ? "rpc/reply/" : "late/reply/") + new UUID(random.nextLong(), i);
      answers.add(new Answer());
      broker.topic(topic).publish(Publication.of(List.of(reply)), answers.getLast());
    }
    answers.forEach(Answer::join);
    return read;
  }

  private static final class Answer extends CompletableFuture<Void> implements PublishListener {
    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      complete(null);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      completeExceptionally(BlipException.of(code, message));
    }
  }
}
