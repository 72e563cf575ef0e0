package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.topic.MemoryEviction;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.lang.ref.WeakReference;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other threads hold no lock when they call a cursor, so their calls can come after its end. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class EndedCursorTest extends MemoryFixture {
  @ParameterizedTest
  @ValueSource(strings = {"evict", "maintain", "wake", "purge", "arrive"})
  @Tag("expects:backlog_unreadable")
  void aLateCallToAReaderOfTheJournalReturnsAndChangesNothing(String call) {
    Reader session = engine.setReader("", "a", "b");
    publish("a", 3, 1_000, QOS1);
    publish("b", 3, 1_000, QOS1);
    log.failReadsWith(new BlipException.StorageFull("busy"));
    fillTo(LIMIT);
    engine.services().reclaimer().makeRoom(50_000);
    fillTo(LIMIT / 2);
    Subscription subscription = session.consumer.subscription();
    Cursor cursor = subscription.cursors().getFirst();
    assertThat(cursor.readsFromMemory()).isFalse();
    session.close();
    engine.broker.admin().purge("a");
    engine.advance(Duration.ofSeconds(2));
    long before = usedBytes();

    switch (call) {
      case "evict" -> cursor.enforce(MemoryPressure.OUT);
      case "maintain" -> cursor.enforce(MemoryPressure.NONE);
      case "wake" -> cursor.wake();
      case "purge" -> cursor.purged();
      default -> {
        cursor.arrived();
        subscription.lock.run(() -> subscription.dispatcher.merge().finishedThrough(false));
      }
    }

    assertThat(cursor.position()).isZero();
    assertThat(usedBytes()).isEqualTo(before);
  }

  @Test
  void evictingTheBacklogOfAReaderThatHasLeftSinceTheSurveyFreesNothing() {
    create("t", 100, WhenFull.BLOCK);
    Reader reader = reader("t");
    publish("t", 1, 1_000, QOS1);
    engine.publish("t", Message.builder("brief").qos(QOS0).ttlMillis(1).build());
    engine.time.advance(Duration.ofMillis(2));
    MemoryEviction eviction = partition("t").memoryEviction();
    MemoryEviction.Unread backlog = eviction.usage().unread().getFirst();
    assertThat(backlog.evictable()).isTrue();
    reader.close();
    assertThat(eviction.evictIdle()).isPositive();

    assertThat(eviction.evict(backlog)).isNegative();
  }

  @Test
  void aDeletedTopicThatAPublisherStillHoldsKeepsNoSubscriptionAlive() {
    Partition held = partition("a");
    partition("b");
    WeakReference<Subscription> ended = subscribeUntilDeleted();
    engine.advance(Duration.ofSeconds(5));

    System.gc();

    assertThat(ended.get()).isNull();
    assertThat(held.topic().deleted()).isTrue();
  }

  private WeakReference<Subscription> subscribeUntilDeleted() {
    Reader session = engine.setReader("", "a", "b");
    engine.broker.admin().delete("a");
    session.close();
    return new WeakReference<>(session.consumer.subscription());
  }
}
