package io.blipmq.core.embedded;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicName;
import io.blipmq.api.Topics;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.Listeners;
import io.blipmq.api.internal.listener.StandardBroker;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.Worker;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalInt;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A {@link BlipMQ} that is a broker in this process. */
public final class EmbeddedBroker implements StandardBroker, BrokerTables<Message> {
  private final Broker broker;
  private final Listeners<Delivery> listeners = new Listeners<>();
  private final SlowReaders slowReaders;
  private final @Nullable Worker worker;
  private final OptionalInt port;
  private final Runnable close;
  private final @Nullable BiFunction<List<String>, Duration, String> tokens;

  /** Takes ownership of the broker, and closes it when this instance is closed. */
  public EmbeddedBroker(Broker broker) {
    this(broker, null, OptionalInt.empty(), broker::close, null);
  }

  private EmbeddedBroker(
      Broker broker,
      @Nullable Worker worker,
      OptionalInt port,
      Runnable close,
      @Nullable BiFunction<List<String>, Duration, String> tokens) {
    this.tokens = tokens;
    this.broker = broker;
    // Without a worker, this may be a daemon's view of its own broker, for its connectors.
    if (worker != null) {
      broker.stopAtShortage();
    }

    this.slowReaders = new SlowReaders(broker, worker != null);
    this.worker = worker;
    this.port = port;
    this.close = close;
  }

  /**
   * Returns the broker of a program, and takes ownership of it. Its publishers wait for slow
   * readers, and a crash of the program counts against the messages that it was handling.
   */
  public static EmbeddedBroker ofProgram(Broker broker) {
    return new EmbeddedBroker(broker, Worker.embedded(), OptionalInt.empty(), broker::close, null);
  }

  /**
   * Returns an embedded broker that also listens on a port.
   *
   * @param close closes the port and then the broker; must be idempotent
   * @param tokens issues a browser token for some topics and a lifetime
   */
  public static EmbeddedBroker listening(
      Broker broker, int port, Runnable close, BiFunction<List<String>, Duration, String> tokens) {
    return new EmbeddedBroker(broker, Worker.embedded(), OptionalInt.of(port), close, tokens);
  }

  @Override
  public String browserToken(Duration ttl, String... topics) {
    return tokens == null
        ? StandardBroker.super.browserToken(ttl, topics)
        : tokens.apply(List.of(topics), ttl);
  }

  @Override
  public OptionalInt port() {
    return port;
  }

  @Override
  public Topic topic(String name, PublishOptions options) {
    return new EmbeddedTopic(
        broker, listeners, slowReaders, TopicName.check(name), options, worker);
  }

  @Override
  public Consumer subscribe(String topicOrPattern, SubscribeOptions options) {
    return EmbeddedConsumer.attach(broker, listeners, slowReaders, topicOrPattern, options, worker);
  }

  @Override
  public Topics topics() {
    return admin();
  }

  @Override
  public Admin admin() {
    broker.refuseIfFailed();
    return broker.admin(LocalCaller.PROGRAM);
  }

  @Override
  public Schedules schedules() {
    return admin().schedules();
  }

  @Override
  public BrokerStats stats() {
    broker.refuseIfFailed();
    return broker.stats();
  }

  @Override
  public NavigableMap<String, Message> entries(String table) {
    return broker.table(table).entries();
  }

  @Override
  public void put(String table, String key, Message value) {
    broker.table(table).put(key, value, Table.NOBODY);
  }

  @Override
  public void remove(String table, String key) {
    broker.table(table).remove(key, Table.NOBODY);
  }

  @Override
  public Runnable watchExpiry(BiConsumer<String, Message> watcher) {
    return broker.retained().watchExpiry(watcher);
  }

  @Override
  public void close() {
    // Clear the interrupt status, or closing would not wait for clients' acknowledgements.
    boolean interrupted = Thread.interrupted();
    try {
      // Handlers may still publish now. With a port, its clients may add more while they leave.
      listeners.finishBacklogs();
      if (port.isPresent()) {
        broker.beforeClose(listeners::finishBacklogs);
      }
      close.run();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
