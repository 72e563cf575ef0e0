package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Purge;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.port.LogNeeds;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What was purged is gone for everybody. */
@Timeout(30)
class PurgeTest extends BacklogFixture {
  private static final SubscribeOptions LATE =
      SubscribeOptions.group("late").withPrefetch(50).from(new StartPosition.Earliest());

  private Purge purge(Long... upTo) {
    Purge purge = engine.broker.admin().purge("t", List.of(upTo));
    engine.settle();
    return purge;
  }

  private SubscriptionStats group() {
    return engine.broker.admin().describe("t").subscriptions().getFirst();
  }

  private void checkpoint() {
    log().checkpointDue(true);
    engine.advance(Duration.ofSeconds(2));
    log().checkpointDue(false);
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofMillis(100));
    }
  }

  /** In memory, and far behind it. */
  @ParameterizedTest
  @ValueSource(ints = {10, 3_000})
  void nobodyGetsItNowOrAfterARestart(int messages) {
    engine.reader("t", GROUP).close();
    publish("t", 0, messages);
    long most = messages - 4L;
    Purge shown = engine.broker.admin().previewPurge("t", List.of(most));
    assertThat(shown.messages()).isEqualTo(most);
    assertThat(purge(most)).usingRecursiveComparison().isEqualTo(shown);
    List<Integer> left = range(messages - 4, messages);
    same(drain(engine.reader("t", LATE)), left);
    assertThat(group().lag()).isEqualTo(4);

    engine = Engine.on(small(), log().crash(0));
    same(drain(engine.reader("t", GROUP)), left);
    same(
        drain(
            engine.reader("t", SubscribeOptions.group("later").from(new StartPosition.Earliest()))),
        left);
  }

  @Test
  void itStaysGoneAfterAStartFromACheckpoint() {
    engine.reader("t", GROUP).close();
    publish("t", 0, 500);
    purge(300L);
    checkpoint();
    engine = Engine.on(small(), log().crashAfterCheckpoint());
    same(drain(engine.reader("t", LATE)), range(300, 500));
    Reader reader = engine.reader("t", GROUP);
    reader.consumer.seek(new StartPosition.Earliest());
    same(drain(reader), range(300, 500));
  }

  @Test
  void aMoveBackDoesNotBringItBack() {
    for (Engine each : List.of(engine, Engine.inMemory())) {
      engine = each;
      Reader reader = engine.reader("t", GROUP);
      Reader slow = engine.reader("t", SubscribeOptions.group("slow").withPrefetch(1));
      publish("t", 0, 20);
      slow.poll(1);
      drain(reader);
      purge(7L);
      for (StartPosition to : List.of(new StartPosition.Earliest(), new StartPosition.Offset(2))) {
        reader.consumer.seek(to);
        same(drain(reader), range(7, 20));
      }
    }
  }

  @Test
  void anInFlightMessageCanBeAcknowledgedAndIsNotRedelivered() {
    Reader reader = engine.reader("t", GROUP);
    for (int i = 0; i < 6; i++) {
      engine.publish("t", Message.builder(text(i)).key(i % 2 == 0 ? "k" : null).build());
    }
    List<Got> got = reader.poll(5);
    reader.nack(got.get(4), 60_000);
    assertThat(purge()).returns(6L, Purge::messages);
    assertThat(group())
        .returns(4L, SubscriptionStats::inFlight)
        .returns(4L, SubscriptionStats::lag);
    assertThat(reader.ack(got.get(0))).isZero();
    assertThat(reader.ack(got.get(1))).isZero();
    assertThat(reader.nack(got.get(2), 0)).isZero();
    engine.advance(Duration.ofMinutes(10));
    assertThat(reader.poll()).isEmpty();
    assertThat(group().lag()).isZero();
    publish("t", 6, 7);
    assertThat(drain(reader)).containsExactly(6);
  }

  @Test
  void aMessageInFlightAtARestartIsNotRedelivered() {
    engine.reader("t", GROUP);
    publish("t", 0, 3);
    engine.reader("t", GROUP).poll();
    purge();
    engine = Engine.on(small(), log().crash(0));
    assertThat(drain(engine.reader("t", GROUP))).isEmpty();
  }

  @Test
  void messagesOfQos0LeaveNoHoleInWhichLaterOnesVanish() {
    engine.reader("t", GROUP);
    for (int i = 0; i < 9; i++) {
      engine.publish("t", Engine.qos0(text(i)));
    }
    purge();
    engine = Engine.on(small(), log().crash(0));
    publish("t", 9, 11);
    same(drain(engine.reader("t", GROUP)), range(9, 11));
  }

  @Test
  void theLogNeedNotKeepIt() {
    engine
        .broker
        .admin()
        .create("kept", TopicOptions.defaults().withRetention(Retention.unlimited()));
    for (String topic : List.of("t", "kept")) {
      engine.reader(topic, GROUP).close();
      publish(topic, 0, 100);
      int id = topic.equals("kept") ? 1 : 2;
      assertThat(engine.needs().need(id, 0, 0, 49)).isEqualTo(LogNeeds.Need.REQUIRED);
      engine.broker.admin().purge(topic, List.of(50L));
      assertThat(engine.needs().need(id, 0, 0, 49)).isEqualTo(LogNeeds.Need.NONE);
      assertThat(engine.needs().need(id, 0, 50, 59)).isEqualTo(LogNeeds.Need.REQUIRED);
    }
  }

  @Test
  void itsMemoryIsFreeAndPublishersThatWaitedGoOn() {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withOverflow(OverflowPolicy.BLOCK).withCapacity(5));
    engine.reader("t", GROUP).close();
    publish("t", 0, 5);
    Engine.Answer waits = engine.publish("t", text(5));
    assertThat(waits.isOpen()).isTrue();
    purge();
    assertThat(waits.confirmed().offset()).isEqualTo(5);
    purge();
    assertThat(engine.broker.admin().describe("t").bytes()).isZero();
  }

  @Test
  void delayedMessagesStay() {
    Reader reader = engine.reader("t", GROUP);
    engine.publish("t", Message.builder(text(1)).delayMillis(5_000).build());
    purge();
    engine.advance(Duration.ofSeconds(6));
    assertThat(drain(reader)).containsExactly(1);
  }

  @Test
  void nothingIsCountedAsDropped() {
    engine.reader("t", GROUP).close();
    publish("t", 0, 3_000);
    purge();
    engine.advance(Duration.ofSeconds(2));
    assertThat(engine.broker.stats().drops()).isEqualTo(io.blipmq.api.DropStats.NONE);
  }

  @Test
  void refusesWhatItCannotDo() {
    publish("t", 0, 1);
    assertThatThrownBy(() -> purge(1L, 2L))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("2 offsets for the 1 partition of");
    Admin operations = engine.broker.admin();
    assertThatThrownBy(() -> operations.purge("none", List.of()))
        .isInstanceOf(BlipException.TopicNotFound.class);
    assertThatThrownBy(() -> operations.purge("$SYS/audit", List.of()))
        .isInstanceOf(BlipException.NotPermitted.class);
    assertThat(purge(77L).upTo()).containsExactly(1L);
  }
}
