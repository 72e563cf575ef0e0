package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.core.Broker;
import io.blipmq.core.port.Environment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The engine signals consumers on a thread that is in the middle of a poll. */
final class SignalDuringPollTest {
  private static final Message EVENT = Message.builder("event").qos(QoS.AT_MOST_ONCE).build();

  /** Runs on another thread when the engine next reads a clock, as it does during a poll. */
  private final Queue<Runnable> meanwhile = new ConcurrentLinkedQueue<>();

  private final BlipMQ bus =
      new EmbeddedBroker(
          Broker.open(
              EmbeddedProvider.config(EmbeddedOptions.inMemory(), BrokerSettings.defaults()),
              Optional.empty(),
              Environment.stopped(
                  this::time, () -> Instant.ofEpochMilli(time()), new SplittableRandom(1))));

  private long time() {
    Runnable action = meanwhile.poll();
    if (action != null) {
      CompletableFuture.runAsync(action, Thread::startVirtualThread).join();
    }
    return 1;
  }

  @AfterEach
  void close() {
    bus.close();
  }

  @ParameterizedTest(name = "after {0} readings of the clock")
  @ValueSource(ints = {0, 1, 2, 3})
  void futuresKeepTheirOrderIfTheBacklogOverflowsDuringAPoll(int readings) throws Exception {
    Topic topic = bus.topic("t");
    Consumer consumer =
        topic.subscribe(
            SubscribeOptions.unnamed().withCapacity(16).withPrefetch(2).withGapListener(_ -> {}));
    for (int i = 0; i < 16; i++) {
      topic.publish(EVENT);
    }
    meanwhile.addAll(Collections.nCopies(readings, () -> {}));
    meanwhile.add(() -> topic.publishBatch(Collections.nCopies(16, EVENT)).join());

    List<Long> offsets = new ArrayList<>();
    while (!offsets.contains(31L)) {
      offsets.add(consumer.receiveAsync().get().offset());
    }

    assertThat(offsets).isSorted().doesNotHaveDuplicates().hasSizeGreaterThanOrEqualTo(16);
  }
}
