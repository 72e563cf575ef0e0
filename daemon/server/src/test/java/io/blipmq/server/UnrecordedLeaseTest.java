package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.GroupSettings;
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
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A group that keeps its leases warns when it has no memory to record one. */
final class UnrecordedLeaseTest {
  private final AtomicLong nanos = new AtomicLong();
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (event.getLevel().equals(Level.WARN)) {
            warnings.add(event.getFormattedMessage());
          }
        }
      };

  @Test
  void warnsAtMostOnceInTenSeconds(@TempDir Path folder) throws IOException {
    Logger log = (Logger) LoggerFactory.getLogger("io.blipmq.core.delivery.FailureLog");
    log.setLevel(Level.WARN);
    log.addAppender(appender);
    appender.start();
    try (Broker broker =
        Broker.open(
            BrokerConfig.defaults(64 << 20),
            Optional.of(Journal.open(JournalConfig.of(folder, FsyncPolicy.parse("none")))),
            new Environment(nanos::get, Instant::now, new Random(1), true, false))) {
      BrokerAccess access = broker.access(LocalCaller.BROKER);
      Fetch fetch =
          access.fetch(new Receipts(10), "jobs", SubscribeOptions.group("g"), "", () -> {});
      broker.admin().alterGroup("jobs", "g", GroupSettings.unchanged().withKeepLeases(true));
      Confirmation confirmed = new Confirmation();
      access.publish("jobs", Collections.nCopies(5, Message.of("job")), confirmed);
      confirmed.join();
      await().pollDelay(Duration.ZERO).until(() -> fetch.take(1, _ -> true) == 1);
      assertThat(warnings).isEmpty();

      broker.budget().state().take(broker.budget().state().limitBytes());
      assertThat(fetch.take(3, _ -> true)).isEqualTo(3);
      nanos.addAndGet(Duration.ofSeconds(10).toNanos());
      assertThat(fetch.take(1, _ -> true)).isOne();

      String start = "event=lease_not_recorded group=\"g\" topic=\"jobs\" ";
      await().pollDelay(Duration.ZERO).until(() -> warnings.size() >= 2);
      assertThat(warnings)
          .satisfiesExactlyInAnyOrder(
              line -> assertThat(line).startsWith(start + "offset=1 not_logged_before=0 "),
              line -> assertThat(line).startsWith(start + "offset=4 not_logged_before=2 "));
    } finally {
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }

  private static final class Confirmation extends CompletableFuture<Long>
      implements PublishListener {
    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      complete(firstOffset);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      completeExceptionally(new AssertionError(message));
    }
  }
}
