package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.port.Environment;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.RemovedTokenLog;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The broker warns when a job that is passed on loses the token of its result. */
final class PassedOnJobTest implements PublishListener {
  private final AtomicLong nanos = new AtomicLong();
  private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();

  @Test
  void warnsAtMostOnceInTenSeconds() {
    Logger log = (Logger) LoggerFactory.getLogger(RemovedTokenLog.class);
    log.setLevel(Level.WARN);
    log.addAppender(warnings);
    warnings.start();
    try (Broker broker =
        Broker.open(
            BrokerConfig.defaults(64 << 20),
            Optional.empty(),
            new Environment(nanos::get, Instant::now, new Random(1), true, false))) {
      BrokerAccess access = broker.access(LocalCaller.BROKER);
      var job = List.of(KeptResults.addressed("a", Message.builder("job").keepResult().build()));
      access.publish("a", job, this);
      assertThat(warnings.list).isEmpty();

      List.of("b", "b", "c").forEach(topic -> access.publish(topic, job, this));
      nanos.addAndGet(Duration.ofSeconds(10).toNanos());
      access.publish("c", job, this);

      String start = "event=result_token_removed topic=";
      assertThat(warnings.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .satisfiesExactly(
              line -> assertThat(line).startsWith(start + "\"b\" not_logged_before=0 "),
              line -> assertThat(line).startsWith(start + "\"c\" not_logged_before=2 "));
    } finally {
      log.detachAppender(warnings);
      log.setLevel(null);
    }
  }

  @Override
  public void confirmed(int partition, long firstOffset, int count, Durability durability) {}

  @Override
  public void refused(ErrorCode code, String message) {
    throw new AssertionError(message);
  }
}
