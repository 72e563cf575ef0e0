package io.blipmq.stress;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A daemon at one end of a bridge. Each restart gets a new client, which resends nothing. */
final class DaemonEnd implements BridgeEnd {
  private final BrokerProcess broker;
  private final BridgeTraffic incoming;

  /** The last offset by topic, so that a redelivery to the reader is not blamed on the bridge. */
  private final Map<String, Long> lastOffsets = new HashMap<>();

  private volatile @Nullable BlipMQ client;
  private CompletableFuture<Void> reader = CompletableFuture.completedFuture(null);

  DaemonEnd(BrokerProcess broker, BridgeTraffic incoming) {
    this.broker = broker;
    this.incoming = incoming;
  }

  @Override
  public String url() {
    return "blip://127.0.0.1:" + broker.port();
  }

  @Override
  public void start() {
    broker.start();
    // The listener keeps lost connections out of the log.
    BlipMQ connected =
        BlipMQ.connect(
            ConnectOptions.to(url())
                .withConnectTimeout(Duration.ofMinutes(1))
                .withReconnectLimit(Duration.ZERO)
                .withListener(_ -> {}));
    Consumer consumer = connected.subscribe(TOPICS, SubscribeOptions.group("reader"));
    reader = CompletableFuture.runAsync(() -> read(consumer), Thread::startVirtualThread);
    client = connected;
  }

  private void read(Consumer consumer) {
    try {
      for (Delivery delivery : consumer) {
        boolean bridged = delivery.message().headers().getOrNull("blip-bridges") != null;
        if (bridged && delivery.offset() > lastOffsets.getOrDefault(delivery.topic(), -1L)) {
          lastOffsets.put(delivery.topic(), delivery.offset());
          incoming.arrived(delivery.text());
        }
        consumer.ack(delivery);
      }
    } catch (BlipException e) {
      // The broker was killed. If it was not, the loop fails because nothing arrives.
    }
  }

  @Override
  public CompletableFuture<?> publish(String topic, Message message) {
    try {
      return Objects.requireNonNull(client).topic(topic).publishAsync(message);
    } catch (BlipException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void kill() {
    broker.kill();
    Objects.requireNonNull(client).close();
    reader.join();
  }

  @Override
  public void close() {
    broker.close();
  }
}
