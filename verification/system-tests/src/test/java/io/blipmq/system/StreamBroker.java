package io.blipmq.system;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.config.RedisConfig;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import redis.clients.jedis.Jedis;

/** A broker in this JVM with a journal, 8 MiB of memory, and a clock that the test moves. */
final class StreamBroker implements AutoCloseable {
  final Broker engine;

  private final AtomicLong nanos = new AtomicLong();
  private final Gateway gateway;
  private final List<Jedis> clients = new ArrayList<>();

  StreamBroker(Path folder, Duration ackDeadline) throws IOException {
    var environment =
        new Environment(
            nanos::get, () -> Instant.EPOCH.plusNanos(nanos.get()), new Random(1), true);
    Journal journal = Journal.open(JournalConfig.of(folder, new FsyncPolicy.None()));
    engine = Broker.open(BrokerConfig.defaults(8 << 20), Optional.of(journal), environment);
    var config =
        GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .withEventLoops(2)
            .withRedis(new RedisConfig(ackDeadline, true, "mymaster", true));
    gateway = Gateway.start(config, engine, Authenticator.OPEN);
  }

  Jedis client() {
    InetSocketAddress address = gateway.addresses().getFirst();
    clients.add(new Jedis(address.getHostString(), address.getPort(), 30_000));
    return clients.getLast();
  }

  void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
    engine.runTimers();
  }

  /** Publishes a message as another protocol would, and waits for its confirmation. */
  void publish(String topic, Message message) {
    var confirmed = new CompletableFuture<Long>();
    var listener =
        new PublishListener() {
          @Override
          public void confirmed(int partition, long first, int count, Durability durability) {
            confirmed.complete(first);
          }

          @Override
          public void refused(ErrorCode code, String text) {
            confirmed.completeExceptionally(new AssertionError(text));
          }
        };
    engine.topic(topic).publish(Publication.of(List.of(message)), listener);
    confirmed.join();
  }

  /** Fills the memory behind a topic's messages until only the journal has the first of them. */
  void moveToDisk(String topic) {
    var partition = engine.topic(topic).partitions().getFirst();
    for (int i = 0; i < 400 && partition.isInMemory(0); i++) {
      publish(topic, Message.builder(new byte[100_000]).build());
      advance(Duration.ofSeconds(1));
    }
    if (partition.isInMemory(0)) {
      throw new AssertionError(topic + " is still in memory");
    }
  }

  @Override
  public void close() {
    clients.forEach(Jedis::close);
    gateway.close();
    engine.close();
  }
}
