package io.blipmq.benchmarks.embedded;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * An in-memory topic of an embedded broker, used through the public API at QoS 0. Each consumer has
 * an unnamed subscription that blocks publishers and loses nothing.
 */
final class BlipChannel implements Channel {
  private static final Duration LONG = Duration.ofDays(1);

  private final Workload workload;
  private final byte[] payload;
  private final Message message;
  private final List<Message> batch;
  private final BlipMQ broker = BlipMQ.open();
  private final Topic topic = broker.topic("benchmark");
  private final ConsumerThreads consumers = new ConsumerThreads();

  BlipChannel(Workload workload, Tally[] tallies) {
    this.workload = workload;
    this.payload = new byte[workload.payloadBytes];
    this.message = workload.message(payload);
    this.batch = Collections.nCopies(workload.batch, message);
    for (Tally tally : tallies) {
      consumers.start(new Reader(topic.subscribe(options()), workload.take(), tally));
    }
  }

  private SubscribeOptions options() {
    return SubscribeOptions.unnamed()
        .withQos(QoS.AT_MOST_ONCE)
        .withOverflow(OverflowPolicy.BLOCK)
        .withCapacity(workload.capacity())
        .withPrefetch(workload.capacity());
  }

  @Override
  public void publish(int publisher, int messages) throws InterruptedException {
    for (int sent = 0; sent < messages; sent += workload.batch) {
      if (workload.batch > 1) {
        topic.publishBatch(workload.makesMessages() ? workload.batch(payload) : batch).join();
      } else {
        topic.publish(workload.makesMessages() ? workload.message(payload) : message);
      }
    }
  }

  @Override
  public void close() throws InterruptedException {
    consumers.stop();
    broker.close();
  }

  /** One consumer; fails if an offset is missing. */
  private static final class Reader implements ConsumerThreads.Turn {
    private final Consumer consumer;
    private final int take;
    private final Tally tally;
    private long next;

    Reader(Consumer consumer, int take, Tally tally) {
      this.consumer = consumer;
      this.take = take;
      this.tally = tally;
    }

    @Override
    public void run() throws InterruptedException {
      List<Delivery> deliveries = consumer.receiveBatch(take, LONG);
      for (int i = 0; i < deliveries.size(); i++) {
        Delivery delivery = deliveries.get(i);
        if (delivery.offset() != next++) {
          throw new IllegalStateException("offset " + delivery.offset() + " after " + (next - 2));
        }
        tally.received(delivery.message().size());
      }
    }
  }
}
