package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.Fetch;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.port.Environment;
import io.blipmq.core.topic.PublishListener;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A group without a journal warns when it skips messages. */
final class SkippedMessagesLogTest {
  private final AtomicLong nanos = new AtomicLong();
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();

  @Test
  void warnsAtMostOnceInTenSeconds() {
    Logger log = (Logger) LoggerFactory.getLogger("io.blipmq.core.delivery.FailureLog");
    log.setLevel(Level.WARN);
    log.addAppender(appender);
    appender.start();
    try (Broker broker =
        Broker.open(
            BrokerConfig.defaults(64 << 20),
            Optional.empty(),
            new Environment(nanos::get, Instant::now, new Random(1), true, false))) {
      BrokerAccess access = broker.access(LocalCaller.BROKER);
      var options = SubscribeOptions.group("g").withCapacity(10);
      Fetch fetch = access.fetch(new Receipts(10), "events", options, "", () -> {});
      publishAndTakeOne(access, fetch, 10);
      assertThat(appender.list).isEmpty();

      publishAndTakeOne(access, fetch, 100);
      publishAndTakeOne(access, fetch, 100);
      assertThat(appender.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .singleElement()
          .asString()
          .startsWith("event=messages_skipped group=\"g\" topic=\"events\" reason=capacity ");

      nanos.addAndGet(Duration.ofSeconds(10).toNanos());
      publishAndTakeOne(access, fetch, 100);
      assertThat(appender.list).hasSize(2);
    } finally {
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }

  private static void publishAndTakeOne(BrokerAccess access, Fetch fetch, int messages) {
    access.publish(
        "events",
        Collections.nCopies(messages, Message.of("event")),
        new PublishListener() {
          @Override
          public void confirmed(int partition, long offset, int count, Durability durability) {}

          @Override
          public void refused(ErrorCode code, String text) {
            throw new AssertionError(text);
          }
        });
    assertThat(fetch.take(1, _ -> true)).isOne();
  }
}
