package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The callbacks of a program's futures run under none of the broker's locks. */
final class CallbackLocksTest {
  private final BlipMQ bus = BlipMQ.open();

  @AfterEach
  void close() {
    bus.close();
  }

  private static CompletableFuture<List<String>> locksInCallback(CompletableFuture<?> future) {
    assertThat(future).isNotDone();
    return future.handle((_, _) -> {
      long[] self = {Thread.currentThread().threadId()};
      var info = ManagementFactory.getThreadMXBean().getThreadInfo(self, false, true)[0];
      return List.of(info.getLockedSynchronizers()).stream()
          .map(Object::toString)
          .filter(lock -> lock.contains("ReentrantLock") || lock.contains("PartitionLock"))
          .toList();
    });
  }

  @Test
  void aPublishForWhichAReceiverMakesRoom() throws Exception {
    Consumer consumer =
        bus.subscribe(
            "t", SubscribeOptions.unnamed().withCapacity(1).withOverflow(OverflowPolicy.BLOCK));
    bus.publish("t", "a");
    var locks = locksInCallback(bus.topic("t").publishAsync(Message.of("b")));
    consumer.ack(consumer.receive());
    assertThat(locks.get()).isEmpty();
  }

  @Test
  void aReceiveWhoseTopicIsDeleted() throws Exception {
    bus.publish("t", "a");
    var locks = locksInCallback(bus.subscribe("t").receiveAsync());
    bus.topics().delete("t");
    assertThat(locks.get()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSettlementThatTheJournalRefusesDuringAnotherCall(boolean closes) throws Exception {
    var log = new MemoryLog();
    Engine engine = Engine.on(log);
    SubscribeOptions group = SubscribeOptions.group("g");
    engine.reader("t", group).close();
    engine.publish("t", Message.of("a"), Message.of("b"), Message.of("c"));
    Consumer consumer = new EmbeddedBroker(engine.broker).subscribe("t", group);
    consumer.ack(consumer.receive());
    var locks =
        locksInCallback(consumer.settle(new Settlement.Accept(List.of(consumer.receive()))));
    var failure = new BlipException.StorageFull("the disk is full");
    log.failWith(failure);
    log.refuseAtOnce(failure);
    engine.settle();
    if (closes) {
      consumer.close();
    } else {
      assertThat(consumer.receive().text()).isEqualTo("c");
    }
    assertThat(locks).isCompletedWithValue(List.of());
  }
}
