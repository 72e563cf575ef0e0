package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * The broker's statistics under {@code $SYS}. They are published every ten seconds while there are
 * subscribers, and new subscribers get them as retained messages. Any thread.
 */
final class SystemTopics extends Timeout {
  static final String PREFIX = "$SYS/";

  private static final Duration PERIOD = Duration.ofSeconds(10);

  private static final List<Integer> LOAD_MINUTES = List.of(1, 5, 15);

  private static final PublishListener NOBODY =
      new PublishListener() {
        @Override
        public void confirmed(int partition, long firstOffset, int count, Durability durability) {}

        @Override
        public void refused(ErrorCode code, String message) {}
      };

  private final GatewayServices services;
  private final Map<String, Message> values = new ConcurrentSkipListMap<>();
  private final AtomicInteger listeners = new AtomicInteger();
  private final LongAdder payloadsReceived = new LongAdder();
  private final LongAdder payloadsSent = new LongAdder();

  /** Counters and their averages as of the last refresh; only one refresh runs at a time. */
  private final Map<String, Long> totals = new HashMap<>();

  private final Map<String, Double> loads = new HashMap<>();
  private final long startedNanos = System.nanoTime();
  private volatile @org.jspecify.annotations.Nullable MqttContext mqttContext;

  SystemTopics(GatewayServices services) {
    this.services = services;
  }

  /** Returns the latest value of each topic. */
  Map<String, Message> values() {
    return values;
  }

  void start(MqttContext owner) {
    mqttContext = owner;
    refresh();
    services.broker().schedule(this, PERIOD);
  }

  /** Counts a connected client's new subscription. */
  void listen(GrantedSubscription granted) {
    if (granted.pattern().startsWith(PREFIX)) {
      listeners.incrementAndGet();
    }
  }

  /** Stops counting a connected client's subscription. */
  void forget(GrantedSubscription granted) {
    if (granted.pattern().startsWith(PREFIX)) {
      listeners.decrementAndGet();
    }
  }

  /** Counts payload bytes received from a client. */
  void countReceived(long bytes) {
    if (bytes > 0) {
      payloadsReceived.add(bytes);
    }
  }

  /** Counts payload bytes sent to a client. */
  void countSent(long bytes) {
    if (bytes > 0) {
      payloadsSent.add(bytes);
    }
  }

  @Override
  protected void fire() {
    refresh();
    if (listeners.get() > 0) {
      values.forEach(this::publish);
    }
    services.broker().schedule(this, PERIOD);
  }

  private void publish(String topic, Message value) {
    try {
      services
          .broker()
          .protocolState()
          .systemTopic(topic)
          .publish(Publication.of(List.of(value), PERIOD.toNanos()), NOBODY);
    } catch (BlipException e) {
      // There is no room for this update; the next one follows soon.
    }
  }

  private void refresh() {
    MqttContext all = mqttContext;
    if (all == null) {
      return;
    }
    BrokerStats stats = services.broker().stats();
    GatewayStats gateway = services.stats();
    Sessions.Counts sessions = all.sessions().count();
    int retained = all.services().broker().protocolState().retainedCount();
    long stored = retained + services.broker().lag();
    set("version", services.serverName());
    set("uptime", (System.nanoTime() - startedNanos) / 1_000_000_000 + " seconds");
    set("clients/connected", gateway.connections());
    set("clients/disconnected", sessions.disconnected());
    set("clients/total", sessions.all());
    set("subscriptions/count", sessions.subscriptions());
    set("topics/count", stats.topics());
    set("retained messages/count", retained);
    set("messages/stored", stored);
    set("store/messages/count", stored);
    set("messages/inflight", stats.inFlight());
    set("heap/current", stats.memoryBytes());
    set("publish/bytes/received", payloadsReceived.sum());
    set("publish/bytes/sent", payloadsSent.sum());
    count("messages/received", "messages/received", stats.published());
    count("messages/sent", "messages/sent", stats.delivered());
    count("publish/messages/received", "publish/received", stats.published());
    count("publish/messages/sent", "publish/sent", stats.delivered());
    count("publish/messages/dropped", "publish/dropped", stats.dropped());
    count("bytes/received", "bytes/received", gateway.receivedBytes());
    count("bytes/sent", "bytes/sent", gateway.flushBytes());
    load("connections", gateway.accepted());
  }

  private void count(String name, String loadName, long total) {
    set(name, total);
    load(loadName, total);
  }

  /** Updates the moving averages of a counter's growth per minute. */
  private void load(String name, long total) {
    Long before = totals.put(name, total);
    double perMinute = before == null ? 0 : (total - before) * 60.0 / PERIOD.toSeconds();
    for (int minutes : LOAD_MINUTES) {
      String key = "load/" + name + "/" + minutes + "min";
      double kept = Math.exp(-PERIOD.toSeconds() / (60.0 * minutes));
      double average = loads.getOrDefault(key, 0.0) * kept + perMinute * (1 - kept);
      loads.put(key, average);
      set(key, String.format(Locale.ROOT, "%.2f", average));
    }
  }

  private void set(String name, Object value) {
    values.put(
        PREFIX + "broker/" + name,
        Message.builder(String.valueOf(value)).qos(QoS.AT_MOST_ONCE).build());
  }
}
