package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * What the broker allocates for a message in the same process, which exists already: a count, the
 * same on every machine. Whoever makes it smaller lowers the limit here.
 */
final class EmbeddedGarbageTest {
  private static final int BATCH = 100;

  /** It is 71: the delivery, its places in lists, and the received copy of the batch. */
  private static final double MAX_BYTES = 80;

  private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  @Test
  void batches() throws InterruptedException {
    Message message = Message.builder("x").qos(QoS.AT_MOST_ONCE).build();
    List<Message> batch = Collections.nCopies(BATCH, message);
    try (BlipMQ broker = BlipMQ.open()) {
      Topic topic = broker.topic("t");
      Consumer consumer = topic.subscribe(SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE));
      // Again, until the JVM has compiled it: before, there is more.
      await()
          .pollInSameThread()
          .untilAsserted(() ->
              assertThat(bytes(topic, consumer, batch))
                  .as("for each message")
                  .isLessThan(MAX_BYTES));
    }
  }

  private double bytes(Topic topic, Consumer consumer, List<Message> batch)
      throws InterruptedException {
    int messages = 0;
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < 1_000; i++) {
      topic.publishBatch(batch).join();
      int left = BATCH;
      while (left > 0) {
        left -= consumer.receiveBatch(BATCH, Duration.ofSeconds(10)).size();
      }
      messages += BATCH;
    }
    return (double) (threads.getCurrentThreadAllocatedBytes() - before) / messages;
  }
}
