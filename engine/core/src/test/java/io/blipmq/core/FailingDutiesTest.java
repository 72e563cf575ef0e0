package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.testkit.Fault;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The engine's recurring duties go on, whichever reading of a clock fails in one of them. */
@Tag("expects:timer_failed")
@Tag("expects:maintenance_failed")
final class FailingDutiesTest {
  private static final long STEP_NANOS = 100_000_000;

  private long nowNanos;
  private int readingsLeft;
  private boolean inTimer;
  private Fault fault;

  private long nanos() {
    if (inTimer && --readingsLeft == 0) {
      fault.raise();
    }
    return nowNanos;
  }

  @ParameterizedTest
  @EnumSource
  void delaysSchedulesAndAckDeadlinesGoOn(Fault kind) throws InterruptedException {
    fault = kind;
    int reading = 0;
    do {
      readingsLeft = ++reading;
      runWithOneFailure("reading " + reading);
    } while (readingsLeft <= 0);
    assertThat(reading).isGreaterThan(30);
  }

  private void runWithOneFailure(String which) throws InterruptedException {
    nowNanos = 0;
    var environment =
        new Environment(
            this::nanos,
            () -> Instant.EPOCH.plusSeconds(1_000_000_000).plusNanos(nanos()),
            new Random(1),
            true);

    Broker broker = Broker.open(BrokerConfig.defaults(8 << 20), Optional.empty(), environment);
    try (BlipMQ mq = new EmbeddedBroker(broker)) {
      Consumer consumer =
          mq.subscribe("t", SubscribeOptions.group("g").withAckDeadline(Duration.ofSeconds(1)));
      mq.publish("t", "unsettled");
      assertThat(consumer.receive(Duration.ZERO)).isPresent();
      mq.publish("t", Message.builder("delayed").delayMillis(500).build());
      mq.schedules().declare(Schedule.of("tick", "* * * * * *", "t", Message.of("scheduled")));
      long failuresBefore = Supervisor.taskFailures();
      pass(broker, 20, true);
      assertThat(Supervisor.taskFailures() - failuresBefore)
          .as(which)
          .isEqualTo(readingsLeft <= 0 ? 1 : 0);
      mq.publish("t", "overdue");
      mq.publish("t", Message.builder("later").delayMillis(500).build());

      Set<String> got = new HashSet<>();
      for (int step = 0; step < 100; step++) {
        pass(broker, 1, false);
        for (Delivery one : consumer.receiveBatch(100, Duration.ZERO)) {
          if (one.text().equals("overdue") && one.attempt() == 1) {
            continue;
          }
          // Only a late run shows that the schedule has gone on.
          if (step > 50 || !one.text().equals("scheduled")) {
            got.add(one.text());
          }
          consumer.ack(one);
        }
      }
      assertThat(got).as(which).contains("unsettled", "delayed", "scheduled", "later", "overdue");
      assertThat(broker.lag()).as(which).isZero();
    }
  }

  private void pass(Broker broker, int steps, boolean failing) {
    for (int i = 0; i < steps; i++) {
      nowNanos += STEP_NANOS;
      inTimer = failing;
      broker.services().timers().advance(nowNanos);
      inTimer = false;
    }
  }
}
