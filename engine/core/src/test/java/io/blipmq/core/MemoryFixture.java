package io.blipmq.core;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.List;

/** A broker with a round memory limit, and messages that take a round number of bytes. */
public abstract class MemoryFixture {
  protected static final long LIMIT = 12_800_000;
  protected static final QoS QOS0 = QoS.AT_MOST_ONCE;
  protected static final QoS QOS1 = QoS.AT_LEAST_ONCE;

  protected final MemoryLog log = new MemoryLog();
  protected Engine engine = Engine.on(BrokerConfig.defaults(LIMIT), log);

  /** Replaces the broker if the test needs one without a journal. */
  protected void useJournal(boolean journaled) {
    engine = journaled ? engine : Engine.inMemory(engine.config);
  }

  protected static TopicOptions keeping(long messages, WhenFull whenFull) {
    return TopicOptions.defaults().withRetention(Retention.ofMessages(messages), whenFull);
  }

  protected void create(String topic, long messages, WhenFull whenFull) {
    engine.broker.admin().create(topic, keeping(messages, whenFull));
  }

  protected Message message(int memoryBytes, QoS qos) {
    byte[] payload = new byte[memoryBytes - Message.of("").memoryBytes()];
    return Message.builder(payload).qos(qos).createdMillis(engine.services().millis()).build();
  }

  protected void publish(String topic, int count, int memoryBytes, QoS qos) {
    for (int i = 0; i < count; i++) {
      engine.publish(topic, message(memoryBytes, qos)).confirmed();
    }
  }

  /** Publishes each message in a chunk of its own, so that it can leave memory alone. */
  protected void publishChunks(String topic, int count, int memoryBytes, QoS qos) {
    Reader prompt = reader(topic);
    for (int i = 0; i < count; i++) {
      publish(topic, 1, memoryBytes, qos);
      prompt.poll();
      partition(topic).memoryEviction().divideBehindReaders();
    }
    prompt.close();
  }

  /** Returns a reader of new messages that needs to acknowledge none. */
  protected Reader reader(String topic) {
    return engine.reader(topic, SubscribeOptions.unnamed().withQos(QOS0));
  }

  /** Returns the offsets that a reader gets, including those that it reads from the journal. */
  protected static List<Long> offsets(Reader reader) {
    List<Long> offsets = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      reader.poll().forEach(got -> offsets.add(got.offset()));
    }
    return offsets;
  }

  protected Partition partition(String topic) {
    return engine.broker.topic(topic).partitions().getFirst();
  }

  protected long bytesInMemory(String topic) {
    return partition(topic).memoryEviction().usage().bytes();
  }

  protected long usedBytes() {
    return engine.broker.budget().usedBytes();
  }

  /** Sets the memory in use, with a charge that cannot give way. */
  protected void fillTo(long bytes) {
    engine.broker.budget().take(bytes - usedBytes());
  }
}
