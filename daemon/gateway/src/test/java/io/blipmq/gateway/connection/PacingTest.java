package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.Limits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A publisher and a subscriber on two event loops that the test runs by hand. The subscriber has a
 * backlog of three polls, and the publisher acts during the second one.
 */
final class PacingTest {
  private static final int BACKLOG = 1_200;

  private final Broker broker =
      Broker.open(BrokerConfig.defaults(64 << 20), Optional.empty(), Environment.system());
  private final GatewayStats stats = new GatewayStats();
  private final GatewayServices services =
      new GatewayServices(
          () -> broker,
          Authenticator.OPEN,
          Limits.defaults(),
          stats,
          new BufferMemory(64 << 20, stats),
          new Connections(10, false, stats),
          "test",
          new AtomicBoolean());

  private final EmbeddedChannel publisher = new EmbeddedChannel();
  private final ChannelExecutor executor = ChannelExecutor.of(publisher);
  private final PublishAnswers answers =
      new PublishAnswers(
          services,
          new ReadGate(publisher),
          new Mailbox(executor, () -> this.answers.write(), PacingTest::fail),
          executor,
          100);
  private final List<String> confirmed = new ArrayList<>();

  private final EmbeddedChannel subscriber = new EmbeddedChannel();
  private final FeedScheduler scheduler =
      new FeedScheduler(
          services,
          new OutboundBuffer(subscriber, stats, services.buffers()),
          new Mailbox(ChannelExecutor.of(subscriber), () -> {}, PacingTest::fail));
  private final CountingFeed feed = new CountingFeed();
  private Principal reader = Principal.ANYONE;

  @AfterEach
  void close() {
    scheduler.outbound().discard();
    publisher.finishAndReleaseAll();
    subscriber.finishAndReleaseAll();
    broker.close();
  }

  @Test
  void aStarvedSubscriberDelaysConfirmationsUntilItHasBeenServed() {
    deliverBacklog(
        Integer.MAX_VALUE,
        () -> {
          publish("t", "first");
          publish("t", "second");
          assertThat(confirmedAfter(Pacing.MAX_DELAY_MILLIS - 1)).isEmpty();
        });

    assertThat(feed.delivered).isEqualTo(BACKLOG + 2);
    assertThat(confirmedAfter(0)).containsExactly("first", "second");
  }

  @Test
  void aSubscriberWithATokenDelaysNothing() {
    reader = new Principal("app", Permissions.ALL, false, true, Long.MAX_VALUE);
    deliverBacklog(
        Integer.MAX_VALUE,
        () -> {
          publish("t", "first");
          assertThat(confirmed).containsExactly("first");
        });
  }

  @Test
  void eachDelayIsBounded() {
    deliverBacklog(
        Integer.MAX_VALUE,
        () -> {
          publish("t", "first");
          assertThat(confirmedAfter(Pacing.MAX_DELAY_MILLIS)).containsExactly("first");
          publish("t", "second");
          assertThat(confirmedAfter(Pacing.MAX_DELAY_MILLIS - 1)).containsExactly("first");
          assertThat(confirmedAfter(1)).containsExactly("first", "second");
        });
  }

  @Test
  void otherTopicsAreNotDelayed() {
    deliverBacklog(
        Integer.MAX_VALUE,
        () -> {
          publish("other", "first");
          assertThat(confirmed).containsExactly("first");
        });
  }

  @Test
  void aSubscriberThatStopsReadingDelaysNothing() {
    deliverBacklog(
        Integer.MAX_VALUE,
        () -> {
          publish("t", "first");
          subscriber.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
        });

    assertConfirmsAtOnce();
  }

  @Test
  void aSubscriberWithAFullWindowDelaysNothing() {
    feed.window = 600;
    deliverBacklog(Integer.MAX_VALUE, () -> publish("t", "first"));

    assertConfirmsAtOnce();
  }

  @Test
  void aSubscriberWithoutCreditDelaysNothing() {
    deliverBacklog(600, () -> publish("t", "first"));

    assertConfirmsAtOnce();
  }

  @Test
  void aSubscriberThatLeavesDelaysNothing() {
    deliverBacklog(
        Integer.MAX_VALUE,
        () -> {
          publish("t", "first");
          subscriber.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
          scheduler.remove(feed);
          assertThat(confirmedAfter(0)).containsExactly("first");
        });
  }

  @Test
  void aSubscriberStaysStarvedIfItsAcknowledgementsWaitForTheBroker() {
    feed.window = 520;
    deliverBacklog(Integer.MAX_VALUE, () -> publish("t", "first"));
    assertThat(confirmedAfter(0)).isEmpty();

    acknowledgeUpTo(1_100);
    assertThat(confirmedAfter(0)).isEmpty();
    acknowledgeUpTo(2_000);
    assertThat(confirmedAfter(0)).containsExactly("first");
  }

  @Test
  void aSubscriberThatAcknowledgesSlowlyDelaysNothing() {
    feed.window = 600;
    deliverBacklog(Integer.MAX_VALUE, () -> {});
    readSubscriberSocket();

    acknowledgeUpTo(610);
    publish("t", "first");
    assertThat(feed.delivered).isEqualTo(610);
    assertThat(confirmed).containsExactly("first");
  }

  private void acknowledgeUpTo(int window) {
    feed.window = window;
    scheduler.unblock();
    scheduler.deliver();
  }

  /** Runs the subscriber's event loop, which finds nothing to read. No time passes. */
  private void readSubscriberSocket() {
    subscriber.runPendingTasks();
  }

  private void assertConfirmsAtOnce() {
    readSubscriberSocket();
    assertThat(feed.delivered).isLessThan(BACKLOG);
    assertThat(confirmedAfter(0)).containsExactly("first");
    publish("t", "second");
    assertThat(confirmed).containsExactly("first", "second");
  }

  private void deliverBacklog(int credit, Runnable duringSecondPoll) {
    publisher.freezeTime();
    subscriber.freezeTime();
    var options = SubscribeOptions.unnamed().withCapacity(2 * BACKLOG);
    feed.attach(
        RemoteCaller.detached(services, services.access(reader))
            .subscribe("t", options, feed::ready));
    scheduler.add(feed);
    for (int i = 0; i < BACKLOG; i++) {
      publish("t", "backlog");
    }
    assertThat(confirmed).hasSize(BACKLOG);
    confirmed.clear();
    feed.duringSecondPoll = duringSecondPoll;
    feed.start(credit, 0);
    subscriber.runPendingTasks();
    scheduler.deliver();
    assertThat(feed.polls).isGreaterThanOrEqualTo(2);
  }

  private void publish(String name, String text) {
    BrokerTopic topic = broker.topic(name);
    answers.batch(
        topic,
        Message.of(text),
        new PublishAnswers.Answer(answers, 1, true) {
          @Override
          protected void write() {
            assertThat(refusal()).isNull();
            confirmed.add(text);
          }
        });
    answers.flush();
  }

  private List<String> confirmedAfter(long millis) {
    publisher.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    publisher.runPendingTasks();
    publisher.runPendingTasks();
    return confirmed;
  }

  private static void fail(Throwable failure) {
    throw new AssertionError(failure);
  }

  private final class CountingFeed extends Feed {
    int window = Integer.MAX_VALUE;
    int delivered;
    int polls;
    Runnable duringSecondPoll = () -> {};

    CountingFeed() {
      super(scheduler);
    }

    @Override
    protected boolean write(
        ByteBuf out, DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
      if (delivered == window) {
        return false;
      }
      delivered++;
      return true;
    }

    @Override
    protected void polled() {
      if (++polls == 2) {
        duringSecondPoll.run();
      }
    }

    @Override
    protected void ended(BlipException reason) {}
  }
}
