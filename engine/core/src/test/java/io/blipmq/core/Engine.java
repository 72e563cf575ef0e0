package io.blipmq.core;

import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.registry.SubscriptionRegistry;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.registry.recovery.Checkpoint;
import io.blipmq.core.registry.recovery.EngineNeeds;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A broker under test, in one thread, with time and log in the test's hands. */
public final class Engine {
  public final ManualTime time;
  public final @Nullable MemoryLog log;
  public final BrokerConfig config;
  public final Broker broker;

  private Engine(BrokerConfig config, @Nullable MemoryLog log) {
    this(config, log, new ManualTime(42));
  }

  private Engine(BrokerConfig config, @Nullable MemoryLog log, ManualTime time) {
    this(config, log, time, time.environment());
  }

  private Engine(
      BrokerConfig config, @Nullable MemoryLog log, ManualTime time, Environment environment) {
    this.time = time;
    this.config = config;
    this.log = log;
    this.broker = Broker.open(config, Optional.ofNullable(log), environment);
  }

  /** Opens a broker that takes its heap to be of this size. */
  public static Engine inHeap(long heapBytes, BrokerConfig config, MemoryLog log) {
    var time = new ManualTime(42);
    return new Engine(config, log, time, time.environment().withHeapBytes(heapBytes));
  }

  /** Opens a broker whose patterns share tails at other sizes. */
  public static Engine withTails(TailLimits limits, BrokerConfig config, @Nullable MemoryLog log) {
    var time = new ManualTime(42);
    return new Engine(config, log, time, time.environment().withTails(limits));
  }

  public static BrokerConfig defaults() {
    return BrokerConfig.defaults(64 << 20);
  }

  public static Engine inMemory() {
    return new Engine(defaults(), null);
  }

  public static Engine inMemory(BrokerConfig config) {
    return new Engine(config, null);
  }

  public static Engine journaled() {
    return new Engine(defaults(), new MemoryLog());
  }

  public static Engine on(MemoryLog log) {
    return new Engine(defaults(), log);
  }

  public static Engine on(BrokerConfig config, MemoryLog log) {
    return new Engine(config, log);
  }

  /** One whose clocks are another's. */
  public static Engine on(BrokerConfig config, MemoryLog log, ManualTime time) {
    return new Engine(config, log, time);
  }

  /** Kills the broker and opens another on what the log holds. */
  public Engine restart() {
    settle();
    return on(java.util.Objects.requireNonNull(log).crash(0));
  }

  public void settle() {
    if (log != null) {
      log.settle();
    }
  }

  public void advance(Duration by) {
    time.advance(by);
    broker.runTimers();
    settle();
  }

  public TopicRegistry topics() {
    return broker.topics();
  }

  public SubscriptionRegistry subscriptions() {
    return broker.subscriptions();
  }

  public EngineServices services() {
    return broker.services();
  }

  public EngineNeeds needs() {
    return broker.needs();
  }

  public Checkpoint checkpoint() {
    return broker.checkpoint();
  }

  /** How a publish ended. */
  public static final class Answer implements PublishListener {
    public @Nullable Confirmation confirmation;
    public @Nullable ErrorCode refusal;
    public String text = "";

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      checkFirst();
      confirmation = new Confirmation(partition, firstOffset, count, durability);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      checkFirst();
      refusal = code;
      text = message;
    }

    public Confirmation confirmed() {
      if (confirmation == null) {
        throw new AssertionError("not confirmed: " + refusal + " " + text);
      }
      return confirmation;
    }

    public boolean isOpen() {
      return confirmation == null && refusal == null;
    }

    private void checkFirst() {
      if (!isOpen()) {
        throw new AssertionError("answered twice");
      }
    }
  }

  public Answer publish(String topic, Message... messages) {
    Answer answer = send(topic, messages);
    settle();
    return answer;
  }

  /** Publishes without answering the log. */
  public Answer send(String topic, Message... messages) {
    Answer answer = new Answer();
    BrokerTopic to = broker.topic(topic);
    to.publish(
        Publication.of(to.label(topic, List.of(messages)), Duration.ofSeconds(30).toNanos()),
        answer);
    return answer;
  }

  /** Publishes with a producer's number of the publication. */
  public Answer publishAs(long producer, long sequence, String topic, String text) {
    Answer answer = new Answer();
    var one =
        new Publication(
            List.of(Message.of(text)),
            Durability.MEMORY,
            Duration.ofSeconds(30).toNanos(),
            producer,
            sequence,
            Routing.byKey());
    broker.topic(topic).publish(one, answer);
    settle();
    return answer;
  }

  public Answer publish(String topic, String text) {
    return publish(topic, Message.of(text));
  }

  public static Message qos0(String text) {
    return Message.builder(text).qos(QoS.AT_MOST_ONCE).build();
  }

  public static Message keyed(String key, String text) {
    return Message.builder(text).key(key).build();
  }

  public Reader reader(String pattern, SubscribeOptions options) {
    Reader reader = new Reader(this, pattern, options);
    settle();
    return reader;
  }

  /** A reader of a set of filters; unnamed if the name is empty. */
  public Reader setReader(String name, String... filters) {
    Reader reader = new Reader(this, name.isEmpty() ? Optional.empty() : Optional.of(name));
    for (String filter : filters) {
      broker.addFilter(reader.consumer, filter);
    }
    settle();
    return reader;
  }

  /** A message as a reader got it. */
  public record Got(
      int cursor, String topic, int partition, long offset, int attempt, Message message) {
    public String text() {
      return message.text();
    }
  }

  /** A consumer that a test polls. */
  public static final class Reader {
    public final ConsumerState consumer;
    private final Engine engine;
    public int signals;

    public Reader(Engine engine, String pattern, SubscribeOptions options) {
      this.engine = engine;
      this.consumer = engine.broker.subscribe(pattern, options, () -> signals++);
      consumer.addCredit(options.prefetch(), 0);
    }

    public Reader(Engine engine, Optional<String> set) {
      this.engine = engine;
      this.consumer =
          engine.broker.subscribeToFilters(set, SubscribeOptions.unnamed(), () -> signals++);
      consumer.addCredit(SubscribeOptions.DEFAULT_PREFETCH, 0);
    }

    public List<Got> poll(int max) {
      List<Got> got = new ArrayList<>();
      consumer.poll(
          (cursor, offset, attempt, qos, message) ->
              got.add(
                  new Got(
                      cursor.id(),
                      cursor.topicOf(message),
                      cursor.partitionIndex(),
                      offset,
                      attempt,
                      message)),
          max);
      engine.settle();
      return got;
    }

    public List<Got> poll() {
      return poll(Integer.MAX_VALUE);
    }

    public List<String> texts() {
      return poll().stream().map(Got::text).toList();
    }

    public int ack(Got got) {
      int missed = consumer.settle(got.cursor(), got.offset(), got.offset(), Disposition.ACCEPT);
      engine.settle();
      return missed;
    }

    public void ackAll(List<Got> all) {
      all.forEach(this::ack);
    }

    public int nack(Got got, long delayMillis) {
      int missed =
          consumer.settle(
              got.cursor(), got.offset(), got.offset(), Disposition.retry(delayMillis, ""));
      engine.settle();
      return missed;
    }

    public void close() {
      engine.broker.unsubscribe(consumer);
      engine.settle();
    }
  }
}
