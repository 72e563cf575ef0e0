package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A shop whose services and devices keep a broker busy, so that there is something to see: orders,
 * clicks, a group that is stuck, one that rejects some messages, thermostats that are away.
 */
final class BusyShop implements AutoCloseable {
  private static final String ORDERS = "orders/created";
  private static final List<String> CITIES = List.of("Berlin", "Lisbon", "Oslo", "Vienna");
  private static final List<String> ROOMS = List.of("bath", "hall", "kitchen", "office");
  private static final int TICK_MILLIS = 100;

  private final BlipMQ broker;
  private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
  private final Future<?> traffic;
  private int ticks;

  private BusyShop(BlipMQ broker) {
    this.broker = broker;
    this.traffic =
        clock.scheduleAtFixedRate(this::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Opens a shop whose groups acknowledge everything. */
  static BusyShop healthy(Daemon daemon) {
    BusyShop shop = new BusyShop(daemon.client());
    shop.consume(ORDERS, "billing", 0);
    shop.consume(ORDERS, "shipping", 0);
    shop.consume("clicks", "reports", 0);
    shop.consume("home/#", "dashboard", 0);
    return shop;
  }

  static BusyShop open(Daemon daemon) throws IOException {
    BusyShop shop = new BusyShop(daemon.client());
    shop.consume(ORDERS, "billing", 0);
    shop.consume(ORDERS, "shipping", 97);
    shop.consume("clicks", "reports", 0);
    shop.consume("mail/outbox", "mailer", 41);
    // Takes what it is given, and never settles it.
    Consumer analytics =
        shop.broker.subscribe(ORDERS, SubscribeOptions.group("analytics").withPrefetch(32));
    Thread.startVirtualThread(() -> analytics.forEach(delivery -> {}));
    for (String room : ROOMS) {
      try (MqttSocket thermostat = new MqttSocket(daemon.socket())) {
        thermostat.connect("thermostat-" + room);
        thermostat.subscribe(List.of("home/" + room + "/mode", "home/firmware"));
        thermostat.publishRetained("home/" + room + "/mode", "{\"heating\":\"auto\"}");
      }
    }
    shop.broker.topics().create("orders/returned", TopicOptions.defaults().withPartitions(4));
    shop.remind();
    return shop;
  }

  /** Reads for a group; rejects one of so many messages, or none. */
  private void consume(String topic, String group, int rejected) {
    Consumer consumer = broker.subscribe(topic, SubscribeOptions.group(group));
    Thread.startVirtualThread(() -> {
      int count = 0;
      for (var delivery : consumer) {
        if (rejected > 0 && ++count % rejected == 0) {
          consumer.reject(delivery);
        } else {
          consumer.ack(delivery);
        }
      }
    });
  }

  private void remind() {
    for (int hours = 1; hours <= 8; hours++) {
      Message reminder =
          Message.builder("How do you like your shoes?")
              .key("customer-" + hours * 37)
              .delay(Duration.ofHours(hours))
              .build();
      broker.topic("mail/outbox").publishAsync(reminder).join();
    }
  }

  private void tick() {
    ticks++;
    // A wave of ten seconds.
    int orders = (int) Math.round(4 + 2 * Math.sin(ticks / 16.0));
    for (int i = 0; i < orders; i++) {
      publish(ORDERS, order(ticks * 10 + i));
    }
    for (int i = 0; i < 2 * orders; i++) {
      publish("clicks", Message.of("{\"page\":\"/shoes/" + (ticks + i) + "\"}"));
    }
    publish("mail/outbox", Message.of("Thank you for your order."));
    String room = ROOMS.get(ticks % ROOMS.size());
    publish("home/" + room + "/temperature", Message.of("21." + ticks % 10));
  }

  /** Does not wait: the next tick comes soon. */
  private void publish(String topic, Message message) {
    var ignored = broker.topic(topic).publishAsync(message);
  }

  /** Waits until both groups that reject messages have dead letters. */
  void awaitDeadLetters() {
    await().atMost(Duration.ofMinutes(1)).until(() -> broker.admin().deadLetters("", 9).size() > 1);
  }

  /** Fails if its traffic has ended, which a refused message does. */
  void expectBusy() {
    assertThat(traffic).isNotDone();
  }

  private static Message order(int number) {
    return Message.builder(
            """
            {"order":%d,"city":"%s","total":%d.90,"items":[{"name":"one pair of shoes","quantity":%d}]}\
            """
                .formatted(
                    number, CITIES.get(number % CITIES.size()), 20 + number % 90, 1 + number % 3))
        .key("customer-" + number % 400)
        .header("source", number % 3 == 0 ? "app" : "web")
        .build();
  }

  @Override
  public void close() {
    clock.shutdownNow();
    broker.close();
  }
}
