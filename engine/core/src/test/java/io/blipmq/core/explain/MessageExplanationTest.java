package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.delivery.Disposition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What is said of a message and the group that reads it, in each state that it can have. */
final class MessageExplanationTest {
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("g")
          .withAckDeadline(Duration.ofSeconds(30))
          .withMaxRetries(1)
          .withPrefetch(10);

  /**
   * A state of a message.
   *
   * @param offset the message
   * @param history how it comes to that
   * @param code what it is called
   * @param why what its explanation says
   */
  record State(String name, int offset, Consumer<Engine> history, String code, String why) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static State state(String name, Consumer<Engine> history, String code, String why) {
    return new State(name, 0, history, code, why);
  }

  // style: one table of all states, to be read as such
  static Stream<State> states() {
    return Stream.of(
        state(
            "in flight",
            engine -> {
              var reader = engine.reader("t", GROUP);
              reader.consumer.peer(() -> "10.0.0.7:1234");
              engine.publish("t", "m");
              reader.poll();
              engine.advance(Duration.ofSeconds(12));
            },
            "message-in-flight",
            "10.0.0.7:1234 received it 12 seconds ago; 1st delivery. Its ack deadline expires in 18"
                + " seconds."),
        state(
            "acknowledged",
            engine -> {
              var reader = engine.reader("t", GROUP);
              engine.publish("t", "m");
              reader.ackAll(reader.poll());
            },
            "message-delivered",
            "It was delivered"),
        state(
            "delivered at QoS 0",
            engine -> {
              var reader = engine.reader("t", GROUP);
              engine.publish("t", Engine.qos0("m"));
              reader.poll();
            },
            "message-delivered",
            "acknowledged if the subscription requires that"),
        state(
            "given back",
            engine -> {
              var reader = engine.reader("t", GROUP);
              engine.publish("t", "m");
              reader.nack(reader.poll().getFirst(), 9_000);
              engine.advance(Duration.ofSeconds(2));
            },
            "message-waits-for-retry",
            "It was delivered once without success; the next delivery is in 7 seconds."),
        new State(
            "behind its key",
            1,
            engine -> {
              engine.publish("t", Engine.keyed("k", "a"));
              engine.publish("t", Engine.keyed("k", "b"));
              var first = engine.reader("t", GROUP.withPrefetch(1));
              var second = engine.reader("t", GROUP);
              first.consumer.peer(() -> "10.0.0.7:1234");
              first.poll();
              second.poll();
            },
            "message-behind-its-key",
            "Messages with the key k are delivered in order, and 10.0.0.7:1234 has not acknowledged"
                + " offset 0."),
        state(
            "no consumer",
            engine -> {
              engine.reader("t", GROUP).close();
              engine.publish("t", "m");
              engine.advance(Duration.ofMinutes(3));
            },
            "message-waits",
            "It is the next one to be delivered. 1 message is waiting, and no consumer has been"
                + " connected for 3 minutes."),
        new State(
            "consumers are busy",
            2,
            engine -> {
              var reader = engine.reader("t", GROUP.withPrefetch(1));
              Stream.of("a", "b", "c").forEach(text -> engine.publish("t", text));
              reader.poll();
            },
            "message-waits",
            "1 message is ahead of it. 3 messages are waiting. Its consumers hold 1"
                + " unacknowledged message and will receive no more until they acknowledge some."),
        state(
            "rejected",
            engine -> {
              var reader = engine.reader("t", GROUP);
              engine.publish("t", "m");
              reader.poll();
              reader.consumer.settle(1, 0, 0, new Disposition.Reject(""));
              engine.settle();
            },
            "message-dead-letter",
            "A consumer rejected it. It is in $dlq/t/g."),
        state(
            "out of retries",
            engine -> {
              var reader = engine.reader("t", GROUP);
              engine.publish("t", "m");
              reader.nack(reader.poll().getFirst(), 0);
              reader.nack(reader.poll().getFirst(), 0);
            },
            "message-dead-letter",
            "It used up its delivery attempts without being acknowledged."
                + " The last attempt"
                + " failed in the consumer. It is in $dlq/t/g."),
        state(
            "filtered out, read",
            engine -> {
              engine.reader("t", GROUP.withFilter("key == 'other'")).poll();
              engine.publish("t", Engine.keyed("k", "m"));
            },
            "message-filtered",
            "does not match the subscription's filter"),
        state(
            "expired",
            engine -> {
              var reader = engine.reader("t", GROUP);
              engine.publish("t", Message.builder("m").ttl(Duration.ofSeconds(1)).build());
              engine.advance(Duration.ofSeconds(2));
              reader.poll();
            },
            "message-expired",
            "Its time to live ran out"),
        state(
            "dropped for the capacity",
            engine -> {
              var drops = GROUP.withCapacity(1).withOverflow(OverflowPolicy.DROP_OLDEST);
              var reader = engine.reader("t", drops);
              Stream.of("a", "b", "c").forEach(text -> engine.publish("t", Engine.qos0(text)));
              reader.poll();
            },
            "message-dropped",
            "The backlog had reached its capacity"),
        state(
            "evicted by the retention",
            engine -> {
              var one = TopicOptions.defaults().withRetention(Retention.ofMessages(1));
              engine.broker.admin().create("t", one);
              engine.reader("t", GROUP);
              Stream.of("a", "b", "c").forEach(text -> engine.publish("t", text));
              engine.advance(Duration.ofSeconds(2));
            },
            "message-evicted",
            "The topic's retention limit removed it"),
        state(
            "before the group",
            engine -> {
              engine.publish("t", "m");
              engine.reader("t", GROUP.from(new StartPosition.Latest()));
            },
            "message-before-group",
            "It was published before the group"),
        state(
            "skipped by a seek",
            engine -> {
              var reader = engine.reader("t", GROUP);
              engine.publish("t", "m");
              reader.consumer.seek(new StartPosition.Latest());
            },
            "message-skipped",
            "The group was moved"),
        state(
            "not published yet",
            engine -> {
              engine.reader("t", GROUP);
              engine.publish("t", Message.builder("m").delay(Duration.ofHours(1)).build());
            },
            "message-not-published",
            "The next message in partition 0 will get offset 0. 1 delayed message"));
  }

  @ParameterizedTest
  @MethodSource("states")
  void everyStateIsToldWithoutAJournal(State state) {
    check(Engine.inMemory(), state);
  }

  @ParameterizedTest
  @MethodSource("states")
  void everyStateIsToldWithAJournal(State state) {
    check(Engine.journaled(), state);
  }

  private static void check(Engine engine, State state) {
    state.history().accept(engine);
    Finding found = explain(engine, state.offset());
    assertThat(found.code()).isEqualTo(state.code());
    assertThat(found.why()).contains(state.why());
  }

  private static Finding explain(Engine engine, long offset) {
    List<Finding> found =
        engine.broker.explainer().message("t", 0, offset, Optional.of("g"), true).findings();
    assertThat(found).hasSize(1);
    return found.getFirst();
  }

  @Test
  void howAMessageWasSettledBeforeARestartIsKnown() {
    Engine engine = Engine.journaled();
    var reader = engine.reader("t", GROUP);
    engine.publish("t", "m");
    reader.ackAll(reader.poll());
    assertThat(explain(engine.restart(), 0).code()).isEqualTo("message-delivered");
  }

  @Test
  void aCallerWhoMayOnlyWatchSeesNoKey() {
    Engine engine = Engine.inMemory();
    engine.publish("t", Engine.keyed("customer-4711", "a"));
    engine.publish("t", Engine.keyed("customer-4711", "b"));
    engine.reader("t", GROUP.withPrefetch(1)).poll();
    engine.reader("t", GROUP).poll();

    assertThat(whyFor(engine, new Watcher(false)))
        .startsWith("Messages with the same key are delivered in order")
        .doesNotContain("4711");
    assertThat(whyFor(engine, new Watcher(true))).contains("the key customer-4711");
  }

  private static String whyFor(Engine engine, Caller caller) {
    return engine.broker.admin(caller).explainMessage("t", 0, 1).findings().getFirst().why();
  }

  private record Watcher(boolean reads) implements Caller {
    @Override
    public void checkManage() {
      throw new BlipException.NotPermitted("manage");
    }

    @Override
    public void checkWatch() {}

    @Override
    public void checkSubscribe(String pattern) {
      if (!reads) {
        throw new BlipException.NotPermitted("subscribe");
      }
    }

    @Override
    public void checkPublish(String topic) {
      throw new BlipException.NotPermitted("publish");
    }

    @Override
    public boolean mayManage() {
      return false;
    }

    @Override
    public boolean mayWatch() {
      return true;
    }

    @Override
    public boolean mayRead(String topic) {
      return reads;
    }

    @Override
    public boolean seesPayloads() {
      return true;
    }

    @Override
    public void audit(AuditEvent event, @Nullable BlipException failure) {}
  }

  @Test
  void aMessageThatTheJournalRefusedNeverExisted() {
    MemoryLog log = new MemoryLog();
    Engine engine = Engine.on(log);
    engine.reader("t", GROUP);
    log.automatic(false);
    engine.send("t", Message.of("a"));
    engine.send("t", Message.of("b"));
    log.failWith(new BlipException.StorageFull("full"));
    log.answer();
    log.failWith(null);
    log.answer();
    log.automatic(true);
    assertThat(explain(engine, 0).code()).isEqualTo("message-never-existed");
    assertThat(explain(engine, 1).code()).isEqualTo("message-waits");
  }

  @Test
  void withoutAGroupEveryReaderIsExplained() {
    Engine engine = Engine.inMemory();
    engine.publish("t", "m");
    assertThat(engine.broker.explainer().message("t", 0, 0, Optional.empty(), true).findings())
        .extracting(Finding::code)
        .containsExactly("message-without-group");
    engine.reader("t", SubscribeOptions.group("b")).poll();
    engine.reader("t", SubscribeOptions.group("a").from(new StartPosition.Latest()));
    assertThat(engine.broker.explainer().message("t", 0, 0, Optional.empty(), true).findings())
        .extracting(Finding::group, Finding::code)
        .containsExactly(
            org.assertj.core.groups.Tuple.tuple("a", "message-before-group"),
            org.assertj.core.groups.Tuple.tuple("b", "message-in-flight"));
  }

  @Test
  void aMessageThatDoesNotExistHasNoExplanation() {
    Engine engine = Engine.inMemory();
    var explainer = engine.broker.explainer();
    assertThatThrownBy(() -> explainer.message("t", 0, 0, Optional.empty(), true))
        .isInstanceOf(BlipException.TopicNotFound.class);
    engine.publish("t", "m");
    assertThatThrownBy(() -> explainer.message("t", 1, 0, Optional.empty(), true))
        .isInstanceOf(BlipException.InvalidRequest.class);
    assertThatThrownBy(() -> explainer.message("t", 0, 0, Optional.of("g"), true))
        .isInstanceOf(BlipException.SubscriptionNotFound.class);
  }
}
