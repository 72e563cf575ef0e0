package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;

/** A broker with a session that reads the topics {@code f/0} to {@code f/39} from a tail. */
abstract class TailFixture {
  static final int TOPICS = 40;
  static final long LIMIT = 64_000_000;

  Engine engine;
  MemoryBudget memory;
  Reader session;
  Subscription subscription;
  TailMemberships tails;
  TailMember member;

  final void open(boolean crowded) {
    open(crowded, true);
  }

  final void open(boolean crowded, boolean journaled) {
    engine =
        Engine.withTails(
            new TailLimits(0, crowded ? 0 : Long.MAX_VALUE),
            BrokerConfig.defaults(LIMIT),
            journaled ? new MemoryLog() : null);
    memory = engine.broker.budget();
    IntStream.range(0, TOPICS).forEach(this::partition);
    use(engine.setReader("", "f/#"));
  }

  final void use(Reader reader) {
    session = reader;
    subscription = reader.consumer.subscription();
    tails = subscription.tails;
    member = tails.members.getFirst();
  }

  @AfterEach
  final void checkInvariants() {
    engine.broker.checkInvariants();
  }

  final Partition partition(int topic) {
    return engine.broker.topic("f/" + topic).partitions().getFirst();
  }

  final TailPartition source(int topic) {
    return member.tail.find(partition(topic));
  }

  final void publish(int topic, int messages) {
    for (int i = 0; i < messages; i++) {
      var message = Message.builder("m").createdMillis(engine.services().millis()).build();
      engine.publish("f/" + topic, message).confirmed();
    }
  }

  final void publishToAll() {
    IntStream.range(0, TOPICS).forEach(topic -> publish(topic, 1));
  }

  final void publishBrief(int topic, long ttlMillis) {
    engine.publish("f/" + topic, Message.builder("brief").ttlMillis(ttlMillis).build());
  }

  final void park(int topic) {
    TailPartition source = source(topic);
    subscription.lock.run(() -> member.cursors.park(source, member.position(source)));
  }

  /** Gives the session the 32 cursors that need no turn, outside its tail. */
  final void useFreeCursors() {
    engine.broker.admin().create("other", TopicOptions.defaults().withPartitions(32));
    engine.broker.addFilter(session.consumer, "other");
  }

  final void evictHistory(int topic) {
    Partition partition = partition(topic);
    for (int i = 0; i < 10; i++) {
      partition.memoryEviction().evictIdle();
    }
    assertThat(partition.firstInMemory()).isEqualTo(partition.visible());
  }

  final int cursors() {
    return subscription.lock.call(() -> subscription.cursors().size());
  }

  final SubscriptionStats stats(int topic) {
    return new SubscriptionReport(subscription).stats(partition(topic).topic());
  }

  final int settle(Got got, Disposition how) {
    return session.consumer.settle(got.cursor(), got.offset(), got.offset(), how);
  }

  /** Moves the clock in steps, so that timers which set themselves again all fire. */
  final void pass(long millis) {
    for (long left = millis; left > 0; left -= 100) {
      engine.advance(Duration.ofMillis(Math.min(left, 100)));
    }
  }

  final void assertSignals(Runnable action) {
    assertThat(session.poll()).isEmpty();
    int before = session.signals;
    action.run();
    assertThat(session.signals).isGreaterThan(before);
  }
}
