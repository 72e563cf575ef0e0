package io.blipmq.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.Consumer;
import io.blipmq.api.DedupStats;
import io.blipmq.api.DropStats;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Rates;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.Topics;
import io.blipmq.api.internal.listener.StandardBroker;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What is asked and when, where the broker is slow or gone: one that does as it is told. */
final class StatsCacheTest {
  private static final BrokerStats SOME =
      new BrokerStats(1, 2, 3, 4, 5, DropStats.NONE, Rates.NONE, DedupStats.NONE, 6, 7);

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger questions = new AtomicInteger();
  private Supplier<BrokerStats> stats = () -> SOME;
  private final StatsCache statsCache =
      new StatsCache(new Asked(), List.of(), List.of(), nanos::get);

  @Test
  void asksOnceASecondHoweverManyMetersAreRead() {
    for (int i = 0; i < 50; i++) {
      assertThat(statsCache.now()).isNotNull();
    }
    assertThat(questions).hasValue(1);
    nanos.addAndGet(StatsCache.FRESH_NANOS);
    assertThat(statsCache.now()).isNotNull();
    assertThat(questions).hasValue(2);
  }

  @Test
  void hasNothingWhileTheBrokerRefusesAndSomethingWhenItAnswersAgain() {
    stats =
        () -> {
          throw new BlipException.Disconnected("gone");
        };
    assertThat(statsCache.now()).isNull();
    assertThat(statsCache.now()).isNull();
    assertThat(questions).hasValue(1);
    stats = () -> SOME;
    nanos.addAndGet(StatsCache.FRESH_NANOS);
    assertThat(statsCache.now()).isNotNull();
  }

  @Test
  void aBrokerThatRefusesTheKeyItsFiguresIsUp() {
    stats =
        () -> {
          throw new BlipException.NotPermitted("the key may not manage");
        };
    var registry = new SimpleMeterRegistry();
    BlipMetrics.of(new Asked()).bindTo(registry);
    Awaitility.await().forever().until(() -> registry.get("blipmq.up").gauge().value() == 1);
    assertThat(registry.get("blipmq.topics").gauge().value()).isNaN();
  }

  @Test
  @Tag("slow")
  void aBrokerThatDoesNotAnswerIsAskedOnceAndHoldsUpOneReaderASecond() {
    CountDownLatch answer = new CountDownLatch(1);
    stats = () -> held(answer);
    for (int i = 0; i < 50; i++) {
      assertThat(statsCache.now()).isNull();
    }
    answer.countDown();
    nanos.addAndGet(StatsCache.FRESH_NANOS);
    assertThat(statsCache.now()).isNotNull();
    assertThat(questions).hasValue(1);
  }

  @Test
  void anInterruptedReaderHasNothingAndStaysInterrupted() {
    CountDownLatch never = new CountDownLatch(1);
    stats = () -> held(never);
    Thread.currentThread().interrupt();
    assertThat(statsCache.now()).isNull();
    assertThat(Thread.interrupted()).isTrue();
    never.countDown();
  }

  private static BrokerStats held(CountDownLatch until) {
    try {
      until.await();
      return SOME;
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Answers with {@link #stats}, and does nothing else. */
  private final class Asked implements StandardBroker {
    @Override
    public BrokerStats stats() {
      questions.incrementAndGet();
      return stats.get();
    }

    @Override
    public Topic topic(String name, PublishOptions options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Consumer subscribe(String topicOrPattern, SubscribeOptions options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Topics topics() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Admin admin() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Schedules schedules() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
