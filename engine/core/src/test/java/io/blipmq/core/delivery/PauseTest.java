package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A paused group keeps its place and its consumers, and delivers nothing. */
@Timeout(20)
class PauseTest extends BacklogFixture {
  private void pause(boolean pause) {
    if (pause) {
      engine.broker.admin().pause("t", "g");
    } else {
      engine.broker.admin().resume("t", "g");
    }
    engine.settle();
  }

  private SubscriptionStats group() {
    return engine.broker.admin().describe("t").subscriptions().getFirst();
  }

  @Test
  void consumersStayAndAreToldWhenItGoesOn() {
    Reader idle = engine.reader("t", GROUP);
    Reader busy = engine.reader("t", GROUP);
    assertThat(idle.poll()).isEmpty();
    pause(true);
    publish("t", 0, 10);
    assertThat(idle.signals + busy.signals).isZero();
    assertThat(busy.poll()).isEmpty();
    assertThat(group())
        .returns(true, SubscriptionStats::paused)
        .returns(2L, SubscriptionStats::consumers)
        .returns(10L, SubscriptionStats::lag);
    pause(false);
    assertThat(idle.signals).isPositive();
    same(drain(idle), range(0, 10));
    assertThat(group().paused()).isFalse();
  }

  @Test
  void aConsumerThatComesOrGetsCreditMeanwhileIsToldToo() {
    Reader first = engine.reader("t", GROUP.withPrefetch(1));
    pause(true);
    publish("t", 0, 3);
    Reader second = engine.reader("t", GROUP);
    first.consumer.addCredit(5, 0);
    assertThat(first.signals + second.signals).isZero();
    pause(false);
    assertThat(first.signals).isPositive();
    assertThat(second.signals).isPositive();
    assertThat(first.poll()).hasSize(3);
  }

  @Test
  void inFlightMessagesCanBeSettledAndAreRedeliveredOnlyLater() {
    Reader reader = engine.reader("t", GROUP);
    publish("t", 0, 3);
    List<Got> got = reader.poll();
    pause(true);
    assertThat(reader.ack(got.get(0))).isZero();
    reader.nack(got.get(1), 0);
    engine.advance(Duration.ofMinutes(1)); // beyond the ack deadline,
    engine.advance(Duration.ofMinutes(5)); // and beyond the backoff
    assertThat(reader.poll()).isEmpty();
    pause(false);
    assertThat(reader.poll()).extracting(Got::offset).containsExactlyInAnyOrder(1L, 2L);
  }

  @Test
  void itSurvivesARestartAndACheckpoint() {
    engine.reader("t", GROUP).close();
    publish("t", 0, 3);
    pause(true);
    engine = Engine.on(small(), log().crash(0));
    Reader reader = engine.reader("t", GROUP);
    assertThat(reader.poll()).isEmpty();
    log().checkpointDue(true);
    engine.advance(Duration.ofSeconds(2));
    log().checkpointDue(false);
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofMillis(100));
    }
    engine = Engine.on(small(), log().crashAfterCheckpoint());
    assertThat(group().paused()).isTrue();
    pause(false);
    engine = Engine.on(small(), log().crash(0));
    same(drain(engine.reader("t", GROUP)), range(0, 3));
  }

  /** Whoever chose to lose nothing rather than to run ahead keeps that. */
  @Test
  void itHoldsPublishersBackAsASlowOneDoes() {
    SubscribeOptions blocking = GROUP.withCapacity(2).withOverflow(OverflowPolicy.BLOCK);
    Reader reader = engine.reader("t", blocking);
    pause(true);
    publish("t", 0, 2);
    Engine.Answer waits = engine.publish("t", text(2));
    assertThat(waits.isOpen()).isTrue();
    pause(false);
    assertThat(drain(reader)).startsWith(0, 1);
    assertThat(waits.isOpen()).isFalse();
  }

  @Test
  void aGroupThatIsNotThereCannotBePaused() {
    assertThatThrownBy(() -> pause(true)).isInstanceOf(BlipException.SubscriptionNotFound.class);
  }
}
